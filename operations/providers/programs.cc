#include "operations/providers/programs.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "base/sandbox.h"

namespace providers {
namespace {

// Reserved like base::sandboxUser. It is another ID, because that one reads files of non-admins.
constexpr uid_t providerUser = 65531;
// Calls that may take longer have a queue of their own.
constexpr base::milliseconds longCall(120'000), statePoll(250);
constexpr off_t maxStateBytes = off_t{256} * 1024;

// Passes each new content of a provider's file `state` to the call's listener.
class StateWatch {
 public:
  StateWatch(base::Loop& loop, const std::string& directory, const Call& call)
      : path_(directory + "/state"), call_(call), timer_(loop) {
    if (call_.onState) poll();
  }

  void read() {
    if (!call_.onState) return;
    // The provider must not make droverd read another file, or wait at a pipe.
    const base::Fd file(::open(path_.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    struct stat status {};
    if (!file || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode) ||
        status.st_size > maxStateBytes)
      return;
    std::string state = base::contentOf(file);
    if (state == last_) return;
    last_ = std::move(state);
    call_.onState(last_);
  }

 private:
  void poll() {
    timer_.start(statePoll, [this] {
      read();
      poll();
    });
  }

  std::string path_, last_;
  const Call& call_;
  base::Timer timer_;
};

std::vector<std::string> environmentIn(const std::string& directory) {
  std::vector<std::string> all{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                               "LANG=C.UTF-8", "HOME=" + directory, "TMPDIR=" + directory};
  for (const char* name : {"http_proxy", "https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY",
                           "AWS_EC2_METADATA_DISABLED"}) {
    if (const char* value = std::getenv(name))
      all.push_back(std::string(name).append("=").append(value));
  }
  return all;
}

}  // namespace

std::string shippedDirectory() {
  const auto own = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  std::error_code ignored;
  return std::filesystem::is_directory(own / "providers", ignored)
             ? own / "providers"
             : own.parent_path() / "libexec/drover/providers";
}

std::map<std::string, std::string> Programs::paths() const {
  namespace fs = std::filesystem;
  std::map<std::string, std::string> found;
  for (const std::string& directory : deps_.directories) {
    std::error_code ignored;  // a directory need not exist
    for (const fs::directory_entry& each : fs::directory_iterator(directory, ignored)) {
      const fs::file_status status = each.status(ignored);
      const bool isProgram = fs::is_regular_file(status) &&
                             (status.permissions() & fs::perms::owner_exec) != fs::perms::none;
      const std::string name = each.path().filename();
      if (isProgram && isProviderName(name)) found.emplace(name, each.path());
    }
  }
  return found;
}

std::string Programs::secretOf(const Account& account) const {
  if (account.secret.empty()) return {};
  std::optional<std::string> content = deps_.secret(account.secret);
  if (!content)
    throw ProviderError("secret " + account.secret +
                        " does not exist; create it with \"docker secret create\"");
  return std::move(*content);
}

std::string Programs::requestOf(const Call& call, const std::string& secret) const {
  base::JsonWriter json;
  json.object().member("Version", 1).member("Cluster", deps_.clusterId());
  json.members("Options", call.account.options).member("Secret", secret);
  const rapidjson::Document members = base::parseJson(call.members);
  for (const auto& each : members.GetObject()) json.member(base::asText(each.name), each.value);
  return json.endObject().text();
}

base::Task<rapidjson::Document> Programs::run(Call call) {
  const std::string subject = "provider " + call.account.provider;
  const std::string path = paths()[call.account.provider];
  if (path.empty())
    throw ProviderError(subject + " is not installed on every node; copy it to " +
                        deps_.directories.front());
  const std::string secret = secretOf(call.account);
  base::CommandResult result;
  try {
    const base::SandboxDirectory directory("/dev/shm", providerUser);
    base::SandboxedCommand command{.words = {path, call.verb},
                                   .environment = environmentIn(directory.path()),
                                   .readable = {"/"},
                                   .writesFiles = true,
                                   .usesNetwork = true,
                                   .input = requestOf(call, secret),
                                   .timeout = call.timeout,
                                   .queue = call.timeout > longCall
                                                ? base::SandboxQueue::slowProvider
                                                : base::SandboxQueue::provider};
    StateWatch state(deps_.loop, directory.path(), call);
    result = co_await base::runSandboxed(deps_.loop, directory, std::move(command));
    state.read();
  } catch (const std::system_error& error) {
    throw ProviderError(subject + ": " + error.what());
  } catch (const base::ApiError& error) {
    throw ProviderError(subject + ": " + error.what());
  }
  rapidjson::Document response = base::parseJson(result.out);
  if (result.status == 0 && response.IsObject()) co_return response;
  call.hidden.push_back(secret);
  throw ProviderError(subject + ": " + call.verb + " failed: " + errorOf(result, call.hidden),
                      result.status == throttledStatus);
}

base::Task<Description> Programs::describe(std::string name) {
  const auto builtIn = std::ranges::find(builtIn_, name, &Description::name);
  if (builtIn != builtIn_.end()) co_return *builtIn;
  Call call{.account = {name}, .verb = "options", .timeout = base::milliseconds(10'000)};
  const rapidjson::Document response = co_await run(std::move(call));
  std::optional<Description> description = decodeDescription(name, response);
  if (!description)
    throw ProviderError("provider " + name + ": its response to options is invalid");
  co_return std::move(*description);
}

base::Task<> Programs::check(std::string kind, Account account) {
  const std::string hint = "; see \"docker drover " + kind + " providers\"";
  if (!std::ranges::contains(builtIn_, account.provider, &Description::name) &&
      !paths().contains(account.provider))
    throw base::ApiError(400, "there is no provider " + account.provider + hint);
  std::string why;
  try {
    const Description description = co_await describe(account.provider);
    why = description.kind == kind
              ? whyUnusable(description, account)
              : "provider " + account.provider + " is for " + description.kind + "s" + hint;
    if (why.empty()) secretOf(account);
  } catch (const ProviderError& error) {
    why = error.what();
  }
  if (!why.empty()) throw base::ApiError(400, why);
}

base::Task<std::vector<api::Provider>> Programs::list(std::string kind) {
  std::map<std::string, std::string> all = paths();
  for (const Description& each : builtIn_) all[each.name];
  std::vector<api::Provider> shown;
  for (const auto& each : all) {
    try {
      const Description description = co_await describe(each.first);
      if (description.kind == kind) shown.push_back(shownProvider(description));
    } catch (const ProviderError& error) {
      shown.emplace_back().name = each.first;
      shown.back().error = error.what();
    }
  }
  co_return shown;
}

}  // namespace providers
