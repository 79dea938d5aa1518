#pragma once

// A directory with the environments dev and prod, and helpers that fill it.

#include <string>

#include "access/auth/model/decision.h"

namespace test {

constexpr int64_t teamNow = 1'800'000'000;

struct Team {
  Team() {
    directory.set("D", std::optional(auth::Environment{"D", "dev"}));
    directory.set("P", std::optional(auth::Environment{"P", "prod"}));
    directory.set("G", std::optional(auth::Provider{"G", "github"}));
  }

  // Its ID is its name.
  void add(auth::User user) {
    user.name = user.id;
    user.epoch = "epoch-" + user.id;
    directory.set(user.id, std::optional(user));
  }
  std::string bind(auth::Subject subject, const std::string& environment, auth::Role role) {
    std::string id = "binding-" + std::to_string(++count);
    directory.set(id, std::optional(auth::Binding{id, std::move(subject), environment, role}));
    return id;
  }
  std::string bind(const std::string& user, const std::string& environment, auth::Role role) {
    return bind({auth::Subject::Kind::user, "", user, user}, environment, role);
  }
  std::string revoke(const std::string& target, int64_t expires = 0) {
    std::string id = "revocation-" + std::to_string(++count);
    directory.set(id, std::optional(auth::Revocation{id, target, "", teamNow, expires}));
    return id;
  }

  // Without an environment, it is a browser session.
  static auth::Credential credentialOf(const std::string& user, const std::string& environment) {
    return {.kind = environment.empty() ? auth::Credential::Kind::session
                                        : auth::Credential::Kind::certificate,
            .id = "credential-" + user,
            .user = user,
            .epoch = "epoch-" + user,
            .environment = environment,
            .expires = teamNow + 60};
  }
  auth::Decision decide(const auth::Credential& credential, std::string_view environment = "",
                        auth::Permission permission = auth::Permission::view) const {
    return auth::decide(directory, node, credential, environment, permission, "thing.verb");
  }

  auth::Directory directory;
  auth::NodeState node{teamNow, "default"};
  int count = 0;
};

}  // namespace test
