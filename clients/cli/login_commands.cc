// login, logout, whoami and passwd.

#include <algorithm>
#include <ostream>
#include <system_error>

#include "clients/api/access.h"
#include "clients/api/signin.h"
#include "clients/cli/access.h"
#include "clients/cli/certificates.h"
#include "clients/cli/login_contexts.h"
#include "clients/cli/prompts.h"
#include "clients/cli/sign_in.h"

namespace cli {
namespace {

std::optional<ContextLogin> currentLogin(const DockerContexts& all) {
  const auto current = std::ranges::find_if(all, &DockerContext::isCurrent);
  return current == all.end() ? std::nullopt : current->login;
}

// --out also works on a machine without the Docker CLI.
DockerContexts contextsForLogin(const Context& context) {
  try {
    return listDockerContexts(context.client.endpoint());
  } catch (const std::system_error& error) {
    if (context.has("out")) return {};
    throw std::runtime_error(std::string(error.what()) + "; install the Docker CLI, or use --out");
  }
}

LoginLink loginTarget(Context& context, const DockerContexts& all) {
  if (!context.operands.empty()) return parseLoginLink(context.operands[0]);
  if (const std::optional<ContextLogin> login = currentLogin(all))
    return parseLoginLink(login->url);
  if (!hasTerminal())
    throw UsageError("give a URL or a link, because the Docker context is not from a login");
  return parseLoginLink(askLine(context, "URL or link: "));
}

SignInRequest signInRequest(Context& context, const KeyRequest& key) {
  DockerContexts all = contextsForLogin(context);
  SignInRequest request{loginTarget(context, all), key.request};
  if (context.has("ca-hash")) {
    request.link.caHash = parseFingerprint(context.value("ca-hash")).value_or("");
    if (request.link.caHash.empty()) throw UsageError("--ca-hash must be 64 hexadecimal digits");
  }
  std::ranges::stable_sort(all, std::greater(), &DockerContext::isCurrent);
  const auto earlier = std::ranges::find_if(all, [&](const DockerContext& each) {
    return each.login && each.login->url == request.link.server.url();
  });
  if (earlier != all.end()) {
    request.knownUser = earlier->login.value_or(ContextLogin()).user;
    request.knownAuthorities = authoritiesOfContext(context.client.endpoint(), earlier->name);
  }
  return request;
}

void printNextStep(Context& context, const Words& names) {
  const DockerContexts all = listDockerContexts(context.client.endpoint());
  const auto current = std::ranges::find_if(all, &DockerContext::isCurrent);
  if (current != all.end() && std::ranges::contains(names, current->name)) return;
  const char* host = std::getenv("DOCKER_HOST");
  context.err << "To use " << (names.size() == 1 ? "it" : "one") << ", "
              << (host && *host ? "unset DOCKER_HOST and " : "") << "run: docker context use "
              << names.front() << "\n";
}

int logIn(Context& context) {
  const KeyRequest key = makeKeyRequest();
  const SignInRequest request = signInRequest(context, key);
  // A link works once, so problems with the directory must show before it is used.
  if (context.has("out")) prepareCertificateDirectory(requiredOption(context, "out"));
  const api::SignedIn result = signIn(context, request);
  const std::string user = printable(cellText(result.user));
  std::vector<ClientCertificate> issued;
  for (const auto& each : result.certificates.value_or(std::vector<api::ClientCertificate>()))
    issued.push_back(clientCertificateOf(each, key.key));
  std::ranges::sort(issued, {}, &ClientCertificate::environment);
  if (issued.empty())
    throw std::runtime_error(user + " has no role in any environment; ask an owner for one");
  context.err << "Logged in as " << user << " until " << dateText(result.expires) << ".\n";
  Words names;
  for (const ClientCertificate& certificate : issued) {
    if (context.has("out")) {
      std::string directory = context.value("out");
      if (issued.size() > 1) directory.append("/").append(certificate.environment);
      writeCertificateFiles(context, directory, certificate);
      continue;
    }
    const ContextLogin login{request.link.server.url(), user, certificate.environment};
    names.push_back(storeLoginContext(context.client.endpoint(), login, certificate));
    context.out << names.back() << "\n" << std::flush;
  }
  if (!names.empty()) printNextStep(context, names);
  return exitSuccess;
}

// Keeps the context if the server is unreachable, so that the user can try again.
int logOutOfContext(Context& context, const std::string& name) {
  Endpoint endpoint{dockerWithoutEndpoint(context.client.endpoint()), {}};
  endpoint.docker.insert(endpoint.docker.end(), {"--context", name});
  int status = exitSuccess;
  try {
    status =
        reportUnreachable(context, Client(endpoint).post<api::Revocation>(accessPath("logout")));
  } catch (const std::runtime_error& error) {
    const auto* refusal = dynamic_cast<const ApiError*>(&error);
    if (!refusal || refusal->status != 403) {
      context.err << "cannot revoke the certificate of " << name << ": " << error.what()
                  << "\nTry again, or discard it with: docker context rm --force " << name << "\n";
      return exitFailure;
    }
    context.err << "The server already refuses " << name << ". " << printable(error.what()) << "\n";
  }
  removeDockerContext(context.client.endpoint(), name);
  context.out << name << "\n" << std::flush;
  return status;
}

// For the files of --out. An admin certificate must not be revoked by accident.
int logOutOfCertificate(Context& context) {
  const auto self = context.client.get<api::Identity>(accessPath("whoami"));
  if (self.credential.kind != "certificate")
    throw std::runtime_error(
        "the Docker context is not from a login; run: docker --context NAME drover logout");
  const auto done = context.client.post<api::Revocation>(accessPath("logout"));
  context.err << "Revoked the certificate of " << printable(self.name) << ".\n";
  return reportUnreachable(context, done);
}

int logOut(Context& context) {
  DockerContexts all = listDockerContexts(context.client.endpoint());
  const std::optional<ContextLogin> current = currentLogin(all);
  if (!current) return logOutOfCertificate(context);
  // Docker CLI 20.10 cannot run once the context in DOCKER_CONTEXT is gone, so that one is last.
  std::ranges::stable_sort(all, {}, &DockerContext::isCurrent);
  int status = exitSuccess;
  for (const DockerContext& each : all) {
    if (each.login && each.login->url == current->url && each.login->user == current->user)
      status = std::max(status, logOutOfContext(context, each.name));
  }
  return status;
}

int showSelf(Context& context) {
  useEnvironment(context);
  const auto self = context.client.get<api::Identity>(accessPath("whoami"));
  const auto& [id, kind, expires] = self.credential;
  Words roles;
  for (const api::OpenEnvironment& each : self.environments)
    roles.push_back(each.name + "=" + each.role);
  printDetails(context, self.sent,
               {{"User", self.name},
                {"Environment", self.environment},
                {"Role", self.role},
                {"Permissions", joined(self.permissions)},
                {"Valid for", joined(roles)},
                {"Credential", kind + (id.empty() ? "" : " " + id)},
                {"Expires", dateText(expires)},
                {"Login URL", self.webUrl},
                {"CA hash", cellText(self.caHash)}});
  return exitSuccess;
}

int changePassword(Context& context) {
  const auto self = context.client.get<api::Identity>(accessPath("whoami"));
  if (!self.hasPassword)
    throw std::runtime_error(printable(self.name) +
                             " has no password in this cluster; to replace a user's password, run "
                             "\"docker drover user reset\"");
  context.client.disconnect();  // the server would close it while the user types
  const api::PasswordChange change{readPassword(context, "Current password: "),
                                   readNewPassword(context, "New password: ")};
  const auto done =
      context.client.post<api::Revocation>(accessPath("password"), base::encodeRequest(change));
  context.err << "Changed the password, and revoked all your credentials. To continue, run: "
                 "docker drover login\n";
  return reportUnreachable(context, done);
}

}  // namespace

Commands loginCommands() {
  return {
      {"login",
       "[URL|LINK]",
       "Sign in, and create a Docker context for each environment; without an argument, renew "
       "the current one",
       {{"--ca-hash", "HASH", "Trust the cluster whose CA has this SHA-256 fingerprint"},
        {"--env", "NAME", "Sign in to this environment only"},
        {"--no-browser", "", "Print the provider's URL, and ask for the code that it leads to"},
        {"--out", "DIR",
         "Write ca.pem, cert.pem and key.pem to DIR instead, or to DIR/ENV for several "
         "environments"},
        passwordStdinOption,
        {"--provider", "NAME", "Sign-in provider, or local"},
        {"-u,--user", "NAME", "User name, as NAME or PROVIDER/NAME"}},
       logIn},
      {"logout",
       "",
       "Revoke the certificates of the current login, and remove its Docker contexts",
       {},
       logOut},
      {"whoami",
       "",
       "Show your user, environment and role",
       {environmentOption, formatOption},
       showSelf},
      {"passwd",
       "",
       "Change your password, which revokes all your credentials",
       {{"--password-stdin", "", "Read the current and the new password as two lines of stdin"}},
       changePassword}};
}

}  // namespace cli
