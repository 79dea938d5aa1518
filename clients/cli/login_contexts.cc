#include "clients/cli/login_contexts.h"

#include <algorithm>
#include <sstream>

#include "clients/cli/certificates.h"

namespace cli {
namespace {

constexpr std::string_view loginMark = "drover login: ";

// Returns the output of `docker context ARGUMENTS`.
std::string runContextCommand(Words command, const Words& arguments) {
  command.emplace_back("context");
  command.insert(command.end(), arguments.begin(), arguments.end());
  const MemoryFile in, out, err;
  if (Process(command, {in.fd(), out.fd(), err.fd()}).wait() != 0)
    throw std::runtime_error("docker context " + arguments.front() + " failed: " + err.text());
  return out.text();
}

// A file that child processes inherit, so that the Docker CLI reads a key that has no name on disk.
class InheritedFile {
 public:
  explicit InheritedFile(std::string_view content) : file_(::dup(MemoryFile(content).fd())) {}
  std::string path() const { return "/dev/fd/" + std::to_string(file_.get()); }

 private:
  base::Fd file_;
};

}  // namespace

std::string describeLogin(const ContextLogin& login) {
  return std::string(loginMark) + login.user + " in " + login.environment + " at " + login.url;
}

// A provider's user name can contain spaces, so the text is read from its end.
std::optional<ContextLogin> parseLoginDescription(std::string_view description) {
  if (!description.starts_with(loginMark)) return std::nullopt;
  description.remove_prefix(loginMark.size());
  const size_t at = description.rfind(" at https://");
  const size_t in = description.substr(0, at).rfind(" in ");
  if (at == description.npos || in == description.npos) return std::nullopt;
  return ContextLogin{std::string(description.substr(at + 4)),
                      std::string(description.substr(0, in)),
                      std::string(description.substr(in + 4, at - in - 4))};
}

std::string contextNameFor(const DockerContexts& all, const ContextLogin& login) {
  for (const DockerContext& each : all) {
    if (each.login && each.login->url == login.url && each.login->environment == login.environment)
      return each.name;
  }
  const std::string first = "drover-" + login.environment;
  std::string name = first;
  for (int number = 2; std::ranges::count(all, name, &DockerContext::name) > 0; number++)
    name.assign(first).append("-").append(std::to_string(number));
  return name;
}

DockerContexts listDockerContexts(const Endpoint& endpoint) {
  std::istringstream lines(runContextCommand(endpoint.docker, {"ls", "--format", "{{json .}}"}));
  DockerContexts all;
  for (std::string line; std::getline(lines, line);) {
    const rapidjson::Document row = base::parseJson(line);
    all.push_back({textOf(row, "Name"), parseLoginDescription(base::text(row, "Description")),
                   base::isTrue(row, "Current")});
  }
  return all;
}

Words authoritiesOfContext(const Endpoint& endpoint, const std::string& name) {
  const std::string file =
      runContextCommand(dockerWithoutEndpoint(endpoint),
                        {"inspect", "--format", "{{.Storage.TLSPath}}", name}) +
      "/docker/ca.pem";
  if (::access(file.c_str(), R_OK) != 0) return {};
  return fingerprintsOf(readInput(file, maxCertificateFile));
}

std::string storeLoginContext(const Endpoint& endpoint, const ContextLogin& login,
                              const ClientCertificate& certificate) {
  const DockerContexts all = listDockerContexts(endpoint);
  std::string name = contextNameFor(all, login);
  const bool exists = std::ranges::contains(all, name, &DockerContext::name);
  const InheritedFile authority(certificate.authority), own(certificate.certificate),
      key(certificate.key);
  std::string target = "host=" + certificate.host + ",cert=" + own.path() + ",key=" + key.path();
  if (!certificate.authority.empty()) target += ",ca=" + authority.path();
  runContextCommand(dockerWithoutEndpoint(endpoint),
                    {exists ? "update" : "create", "--description", describeLogin(login),
                     "--docker", target, name});
  return name;
}

void removeDockerContext(const Endpoint& endpoint, const std::string& name) {
  runContextCommand(dockerWithoutEndpoint(endpoint), {"rm", "--force", name});
}

}  // namespace cli
