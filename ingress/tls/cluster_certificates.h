#pragma once

// Certificates that all nodes show: objects of the cluster, certificate/<id>, which never change
// and are never sent in datagrams. The newest of a name counts.

#include <optional>
#include <string>
#include <string_view>

#include "base/task.h"
#include "cluster/catalog/object_store.h"

namespace ingress {

struct SharedCertificate {
  std::string name, pem;  // a chain and its key
};
std::string encode(const SharedCertificate& certificate);
std::optional<SharedCertificate> decodeSharedCertificate(std::string_view json);

inline constexpr catalog::ObjectKind<SharedCertificate> certificateKind{
    "certificate/",
    [](std::string_view, const auto& stored) { return decodeSharedCertificate(stored.value); },
    encode, true};

// Stores it in place of those with its name. Throws as the store does.
base::Task<> putCertificate(catalog::ObjectStore& store, SharedCertificate certificate);
// Removes those with this name, except for the ID `keep`. Returns false if there was none.
base::Task<bool> removeCertificates(catalog::ObjectStore& store, std::string name,
                                    std::string keep);

}  // namespace ingress
