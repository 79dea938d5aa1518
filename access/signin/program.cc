#include "access/signin/program.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "access/signin/throttle.h"
#include "base/sandbox.h"
#include "base/utf8.h"

namespace signin {
namespace {

constexpr base::milliseconds programTimeout(10'000);

std::string programPath() {
  const auto own = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  const std::string installed = own.parent_path() / "libexec/drover/drover-signin";
  for (std::string each : {std::string(own / "drover-signin"), installed}) {
    if (::access(each.c_str(), X_OK) == 0) return each;
  }
  throw base::ApiError(501, "this node lacks " + installed + "; reinstall drover");
}

std::string requestOf(const Call& call) {
  base::JsonWriter json;
  json.object().member("Operation", call.operation).members("IDs", call.ids);
  for (const auto& [name, value] : call.arguments) json.member(name, value);
  if (call.provider) json.raw("Settings", call.provider->settings);
  return json.endObject().text();
}

base::SandboxedCommand commandFor(const Call& call) {
  base::SandboxedCommand command{
      .words = {programPath()},
      .environment = {"LDAPNOINIT=1"},  // the host's ldap.conf must not change the rules for TLS
      .readable = {"/usr", "/lib", "/etc", "/etc/resolv.conf", "/dev/urandom"},
      .usesNetwork = call.provider.has_value(),
      .input = requestOf(call),
      .timeout = programTimeout,
      .queue = base::SandboxQueue::signIn};
  for (const char* name : {"https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"}) {
    if (const char* value = std::getenv(name))
      command.environment.push_back(std::string(name).append("=").append(value));
  }
  return command;
}

// Returns an empty string if the program has done its work.
std::string errorOf(const base::CommandResult& result, const rapidjson::Value& response) {
  if (result.status == base::timedOutStatus) return "no response within 10 s";
  const std::string error =
      result.status == 0 && response.IsObject()
          ? std::string(base::text(response, "Error"))
          : "drover-signin ended with status " + std::to_string(result.status) + ": " + result.err;
  return std::string(base::textPrefix(std::string_view(error).substr(0, 1000)));
}

}  // namespace

ProviderError::ProviderError(const std::string& provider, std::string why)
    : ApiError(502, "provider " + provider +
                        " is not available; an admin finds the cause in this node's log"),
      cause(std::move(why)) {}

base::Task<rapidjson::Document> Program::run(Call call) {
  std::string provider = call.provider ? call.provider->id : "", client = networkOf(call.client);
  const RunQueue::Ticket ticket =
      co_await queue_.enter(loop_, std::move(provider), std::move(client));
  const base::SandboxDirectory directory("/dev/shm", base::sandboxUser);
  if (call.provider) {
    const rapidjson::Document settings = base::parseJson(call.provider->settings);
    directory.write("ca.pem", base::text(settings, "ca"));
  }
  base::SandboxedCommand command = commandFor(call);
  const base::CommandResult result =
      co_await base::runSandboxed(loop_, directory, std::move(command));
  rapidjson::Document response = base::parseJson(result.out);
  const std::string error = errorOf(result, response);
  if (error.empty()) co_return response;
  if (!call.provider) throw base::ApiError(500, "cannot process the password: " + error);
  log_.warn("sign-in provider failed", {{"provider", call.provider->name}, {"error", error}});
  throw ProviderError(call.provider->name, error);
}

}  // namespace signin
