// Subjects, the names in users' certificates, and the callers of forwarded requests: whatever is
// accepted is written and read again unchanged.

#include <string>
#include <string_view>

#include "access/auth/model/subject.h"
#include "base/base64.h"
#include "proxy/http/forwarding.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const std::optional<auth::Credential> credential = auth::parseCertificateUri(text))
    fuzz::require(auth::certificateUri(*credential) == text);
  if (const std::optional<proxy::Caller> caller = proxy::decodeCaller(base::toBase64(text)))
    fuzz::require(proxy::decodeCaller(proxy::encodeCaller(*caller)) == caller);

  auth::Directory directory;
  directory.set("id", std::optional(auth::Provider{"id", "corp"}));
  const base::Result<auth::Subject> subject = auth::parseSubject(directory, text);
  if (!subject.ok()) return 0;
  const base::Result<auth::Subject> again =
      auth::parseSubject(directory, directory.displayName(subject.value()));
  fuzz::require(again.ok() && again.value().name == subject.value().name &&
                again.value().kind == subject.value().kind);
  return 0;
}
