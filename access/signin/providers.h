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
  api::SignInProvider describe(const auth::Provider& provider) const;
  bool isReferredTo(const std::string& id) const;

  std::vector<api::SignInProvider> list() const;
  base::Task<api::SignInProvider> create(const catalog::ApiRequest& request,
                                         const api::SignInProviderSpec& body);
  base::Task<> add(const auth::Provider& provider);
  base::Task<api::SignInProvider> update(const catalog::ApiRequest& request,
                                         const api::SignInProviderSpec& body);
  base::Task<api::ProviderTestResult> test(const catalog::ApiRequest& request, std::string name);

  auth::Site& site_;
  Program& program_;
};

}  // namespace signin
