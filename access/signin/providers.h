#pragma once

// The routes that manage sign-in providers. No response holds a secret.

#include <string>

#include "access/auth/site.h"
#include "access/signin/program.h"

namespace signin {

class Providers {
 public:
  // Both must outlive it.
  Providers(auth::Site& site, Program& program);

 private:
  auth::Provider find(const std::string& reference) const;
  uint64_t versionOf(const std::string& id) const;
  std::string describe(const auth::Provider& provider) const;
  bool isReferredTo(const std::string& id) const;

  std::string list() const;
  base::Task<std::string> create(const catalog::ApiRequest& request);
  base::Task<> add(const auth::Provider& provider);
  base::Task<std::string> update(const catalog::ApiRequest& request);
  base::Task<std::string> remove(const catalog::ApiRequest& request);
  base::Task<std::string> test(const catalog::ApiRequest& request);

  auth::Site& site_;
  Program& program_;
};

}  // namespace signin
