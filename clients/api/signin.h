#pragma once

// Passwords, sign-in providers, invitations and the sign-in itself. Times are in RFC 3339.

#include "clients/api/access.h"

namespace api {

struct NewPassword {
  std::optional<Text> password;
  void fields(Fields& f) { f("Password", password, "Without it, the response has a link."); }
};

struct NewUser : NewPassword {
  Text name;
  bool isAdmin = false;
  void fields(Fields& f) { NewPassword::fields(f("Name", name).required()("Admin", isAdmin)); }
};

struct LocalUser : Revocation {
  Text id, name;
  std::optional<Text> link, warning;
  void fields(Fields& f) {
    f("ID", id)("Name", name)("Link", link, "Sets the password once.")("Warning", warning);
    Revocation::fields(f);
  }
};

struct PasswordChange {
  Text current, next;
  void fields(Fields& f) { f("Current", current)("New", next); }
};

struct Invitation {
  Text id, environment, role, createdBy, createdAt, expires;
  std::optional<Text> link;
  void fields(Fields& f) {
    f("ID", id)("Environment", environment)("Role", role)("CreatedBy", createdBy);
    f("CreatedAt", createdAt)("Expires", expires)("Link", link, "Only when it is created.");
  }
};

struct NewInvitation {
  Text environment, role, validFor;
  void fields(Fields& f) {
    f("Environment", environment)("Role", role).oneOf(roles).required();
    f("ValidFor", validFor, "The default is `72h`.");
  }
};

struct SignInProvider {
  Text id, name, type, callbackUrl, createdAt;
  uint64_t version = 0;
  TextMap settings;
  void fields(Fields& f) {
    f("ID", id)("Name", name)("Version", version)("Type", type).oneOf("oidc github ldap");
    f("Settings", settings)("CallbackURL", callbackUrl)("CreatedAt", createdAt);
  }
};

struct SignInProviderSpec {
  Text name, type;
  RawJson settings;
  std::optional<Text> file;
  void fields(Fields& f) {
    f("Name", name)("Type", type)("Settings", settings, "An object with the keys of a file.");
    f("File", file, "The settings in YAML, instead of `Settings`.");
  }
};

struct ProviderTest {
  Text user;
  void fields(Fields& f) { f("User", user); }
};

struct ProviderTestResult {
  std::optional<Text> user, id;
  Texts groups;
  std::vector<RoleInEnvironment> roles;
  Text message;
  void fields(Fields& f) {
    f("User", user)("ID", id)("Groups", groups)("Roles", roles)("Message", message);
  }
};

struct SignInOption {
  Text name, type;
  void fields(Fields& f) { f("Name", name)("Type", type).oneOf("local oidc github ldap"); }
};

struct SignInOptions {
  std::vector<SignInOption> providers;
  Text caHash;
  void fields(Fields& f) { f("Providers", providers)("CAHash", caHash); }
};

struct OAuthStart {
  Text provider, challenge;
  RawJson returnTo;
  void fields(Fields& f) {
    f("Provider", provider)("Challenge", challenge, "The SHA-256 of the client's verifier.");
    f("Return", returnTo, "`ui`, `show`, or the port on which the client listens.");
  }
};

struct OAuthRedirect {
  Text url;
  void fields(Fields& f) { f("URL", url); }
};

struct SignIn {
  Text invitation, csr, environment;
  void fields(Fields& f) {
    f("Invitation", invitation, "The token from a link.");
    f("CSR", csr, "Requests certificates instead of a browser session.");
    f("Environment", environment, "Limits the certificates to one environment.");
  }
};

struct PasswordSignIn : SignIn {
  Text provider, user, password;
  void fields(Fields& f) {
    SignIn::fields(f("Provider", provider)("User", user)("Password", password));
  }
};

struct CodeSignIn : SignIn {
  Text code, verifier;
  void fields(Fields& f) { SignIn::fields(f("Code", code)("Verifier", verifier)); }
};

struct InvitationSignIn : SignIn {
  Text user;
  std::optional<Text> password;
  void fields(Fields& f) {
    f("User", user)("Password", password, "Without it, the invitation is only shown.");
    SignIn::fields(f);
  }
};

struct ClientCertificate {
  Text id, environment, certificate, ca, host, expires;
  void fields(Fields& f) {
    f("ID", id)("Environment", environment)("Certificate", certificate)("CA", ca);
    f("Host", host, "Empty if the node has no `tcp://` listener.")("Expires", expires);
  }
};

struct SignedIn {
  std::optional<Text> user, session, environment, role;
  Text expires;
  std::optional<std::vector<ClientCertificate>> certificates;
  void fields(Fields& f) {
    f("User", user)("Expires", expires)("Session", session)("Certificates", certificates);
    f("Environment", environment, "Of an invitation that is only shown.");
    f("Role", role, "Of an invitation that is only shown.");
  }
};

}  // namespace api
