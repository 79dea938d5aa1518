#include "workloads/apps/tools/git.h"

#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "base/api_error.h"
#include "base/base64.h"
#include "base/offload.h"
#include "base/program_version.h"
#include "base/sandbox.h"
#include "base/size.h"
#include "base/text.h"
#include "base/text_file.h"
#include "labels/text.h"
#include "workloads/apps/model/git_host.h"
#include "workloads/apps/model/git_redirect.h"
#include "workloads/apps/tools/git_access.h"

namespace apps {
namespace {

constexpr const char* gitProgram = "/usr/bin/git";
constexpr const char* gitCommitPattern = "[0-9a-f]{40}|[0-9a-f]{64}";  // SHA-1 or SHA-256
constexpr size_t sha256Digits = 64;
constexpr uid_t nobodyUser = 65534;  // ssh does not run as a user without an account
// A pack has room for the largest directory that can be mounted.
constexpr size_t maxGitRead = size_t{256} << 20, maxGitPack = size_t{320} << 20;
constexpr std::chrono::seconds gitLookupTimeout(30), gitFetchTimeout(120);

// Git ends its errors with general advice.
std::string gitComplaint(std::string_view errors) {
  std::string complaint;
  for (const labels::Part& line : labels::parts(errors.substr(0, 2000), '\n')) {
    if (line.text.starts_with("fatal: Could not read from remote")) break;
    if (line.text.empty() || line.text.starts_with("Warning: Perm") || line.text.starts_with('@'))
      continue;
    if (line.text.contains("could not read Username"))
      return "the server requires credentials; check the URL and the secret";
    if (line.text.contains("certificate verification failed"))
      return "the server's certificate is not trusted; name its CA with --ca";
    if (line.text.starts_with("IT IS POSSIBLE"))
      return "the server's SSH host key has changed; if that is expected, give the URL again";
    complaint.append(complaint.empty() ? "" : "; ")
        .append(line.text.substr(line.text.starts_with("fatal: ") ? 7 : 0));
  }
  return complaint;
}

}  // namespace

// A temporary directory with the settings and credentials for one remote. The credentials are in
// memory, and the repository is on disk.
class GitSession {
 public:
  // With an `address`, Git connects only to that one.
  GitSession(base::Loop& loop, GitRemote remote, const std::string& secret,
             const std::string& address)
      : loop_(loop),
        remote_(std::move(remote)),
        directory_(std::make_shared<base::SandboxDirectory>(
            "/var/tmp", remote_.isSsh() ? nobodyUser : base::sandboxUser)),
        keys_("/dev/shm", directory_->user()) {
    std::string config =
        "[protocol]\nallow=never\n[protocol \"https\"]\nallow=always\n[protocol \"ssh\"]\n"
        "allow=always\n[fetch]\nunpackLimit=1\n[gc]\nauto=0\n[maintenance]\nauto=false\n";
    if (remote_.isSsh()) {
      config += "[core]\nsshCommand=" + sshCommand(secret) + pinnedSsh(address) + "\n";
    } else {
      config += "[http]\n" + httpSettings(std::string(base::trimmed(secret))) + pinnedHttp(address);
    }
    environment_ = {"PATH=/usr/bin:/bin",
                    "HOME=" + directory_->path(),
                    "GIT_DIR=" + directory_->path() + "/repository",
                    "GIT_CONFIG_GLOBAL=" + keys_.write("config", config),
                    "GIT_CONFIG_NOSYSTEM=1",
                    "GIT_TERMINAL_PROMPT=0"};
    for (const char* name : {"https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"}) {
      if (const char* value = std::getenv(name))
        environment_.push_back(std::string(name) + "=" + value);
    }
  }

  GitSession(const GitSession&) = delete;
  GitSession& operator=(const GitSession&) = delete;
  // Deleting a large repository would hold the loop.
  ~GitSession() {
    base::startOffLoop(loop_, [directory = std::move(directory_)]() mutable { directory.reset(); });
  }

  // Returns the output of a command that succeeds.
  base::Task<std::string> run(std::vector<std::string> words, std::string input,
                              std::chrono::seconds timeout) {
    base::CommandResult result = co_await execute(commandOf(words, std::move(input), timeout));
    co_return outputOf(std::move(result), timeout);
  }

  // Runs a command with the remote's URL and `refs` as its last arguments. Where Git must not
  // follow redirects, this follows those that stay on the same server.
  base::Task<std::string> runOnRemote(std::vector<std::string> words, std::vector<std::string> refs,
                                      std::chrono::seconds timeout) {
    constexpr int maxRedirects = 5;
    words.insert(words.end(), {"--", remote_.url});
    const size_t url = words.size() - 1;
    words.insert(words.end(), refs.begin(), refs.end());
    for (int redirects = 0; redirects <= maxRedirects; redirects++) {
      base::CommandResult result = co_await execute(commandOf(words, "", timeout));
      if (result.status == 0 || !RE2::PartialMatch(result.err, "returned error: 30[12378]"))
        co_return outputOf(std::move(result), timeout);
      const std::string location = co_await redirectOf(words[url]);
      base::Result<std::string> target = redirectedGitUrl(words[url], location);
      if (!target.ok()) fail(target.why());
      words[url] = std::move(target.value());
    }
    fail("the server redirects too often; check the URL");
  }

  std::string hostKey() const {
    std::ostringstream text;
    if (remote_.isSsh()) text << std::ifstream(directory_->path() + "/known_hosts").rdbuf();
    return remote_.hostKey.empty() ? text.str() : remote_.hostKey;
  }

 private:
  [[noreturn]] void fail(const std::string& why) const {
    throw base::ApiError(502, "cannot read " + remote_.url + ": " + why);
  }

  base::SandboxedCommand commandOf(const std::vector<std::string>& words, std::string input,
                                   std::chrono::seconds timeout) const {
    base::SandboxedCommand command{
        .words = words,
        .environment = environment_,
        .readable = {"/usr", "/bin", "/etc", "/etc/resolv.conf", "/dev/urandom", keys_.path()},
        .writesFiles = true,
        .usesNetwork = true,
        .input = std::move(input),
        .timeout = timeout,
        .maxFileBytes = maxGitPack,
        .queue = base::SandboxQueue::git};
    command.words.insert(command.words.begin(), gitProgram);
    return command;
  }

  base::Task<base::CommandResult> execute(base::SandboxedCommand command) {
    return base::runSandboxed(loop_, *directory_, std::move(command));
  }

  std::string outputOf(base::CommandResult result, std::chrono::seconds timeout) const {
    if (result.status == 0) return std::move(result.out);
    fail(result.status == base::timedOutStatus
             ? "it did not finish in " + std::to_string(timeout.count()) + " s"
             : gitComplaint(result.err));
  }

  // Returns the header Location, which Git shows only in its trace. The trace may contain the
  // token, so nothing else of it leaves this function.
  base::Task<std::string> redirectOf(std::string url) {
    base::SandboxedCommand command = commandOf({"ls-remote", "--", url}, "", gitLookupTimeout);
    command.environment.insert(command.environment.end(),
                               {"GIT_TRACE_CURL=1", "GIT_TRACE_CURL_NO_DATA=1"});
    const base::CommandResult result = co_await execute(std::move(command));
    std::string location;
    RE2::PartialMatch(result.err, R"((?i)<= Recv header: location: *([!-~]+))", &location);
    co_return location;
  }

  std::string sshCommand(std::string key) const {
    if (!key.contains("PRIVATE KEY"))
      throw base::ApiError(400,
                           "an SSH URL needs a secret with a private key; name it with --secret");
    std::erase(key, '\r');
    const bool isKnown = !remote_.hostKey.empty();
    return "ssh -F none -i " + keys_.write("key", key + "\n") +
           " -o BatchMode=yes -o IdentitiesOnly=yes -o ConnectTimeout=20 -o UpdateHostKeys=no" +
           " -o StrictHostKeyChecking=" + (isKnown ? "yes" : "accept-new") +
           " -o UserKnownHostsFile=" +
           (isKnown ? keys_.write("known_hosts", remote_.hostKey)
                    : directory_->path() + "/known_hosts");
  }

  std::string pinnedSsh(const std::string& address) const {
    if (address.empty()) return {};
    const GitHost host = gitHostOf(remote_.url);
    return " -o HostName=" + address + " -o HostKeyAlias=" +
           (host.port == "22" ? host.name : "'[" + host.name + "]:" + host.port + "'");
  }

  std::string pinnedHttp(const std::string& address) const {
    if (address.empty()) return {};
    // An earlier Git ignores the address, and would resolve the name again after it was checked.
    static const bool canPin =
        base::programVersion({gitProgram, "--version"}) >= std::array{2, 37, 0};
    if (!canPin)
      throw base::ApiError(501,
                           "a member's HTTP repository needs Git 2.37 or later on the nodes; "
                           "upgrade Git, or use an SSH URL");
    return "followRedirects=false\ncurloptResolve=*:" + gitHostOf(remote_.url).port + ":" +
           (!address.contains(':') ? address : "[" + address + "]") + "\n";
  }

  std::string httpSettings(const std::string& token) const {
    std::string settings;
    if (!remote_.ca.empty()) settings += "sslCAInfo=" + keys_.write("ca.pem", remote_.ca) + "\n";
    if (token.empty()) return settings;
    // Git would send the header to the target of a redirect.
    return settings + "followRedirects=false\nextraHeader=Authorization: Basic " +
           base::toBase64(!token.contains(':') ? "git:" + token : token) + "\n";
  }

  base::Loop& loop_;
  const GitRemote remote_;
  std::shared_ptr<const base::SandboxDirectory> directory_;
  const base::SandboxDirectory keys_;
  std::vector<std::string> environment_;
};

GitCommit::GitCommit(std::unique_ptr<GitSession> session) : session_(std::move(session)) {}
GitCommit::GitCommit(GitCommit&&) noexcept = default;
GitCommit::~GitCommit() = default;

std::optional<std::string> GitCommit::resolve(std::string path) const {
  constexpr int maxLinksFollowed = 16;
  for (int followed = 0; followed < maxLinksFollowed; followed++) {
    std::string link = path;
    while (!link.empty() && !links_.contains(link)) link = docker::directoryOf(link);
    if (link.empty()) return path;
    const std::optional<std::string> target =
        docker::resolvePath(docker::directoryOf(link), links_.at(link) + path.substr(link.size()));
    if (!target) break;
    path = *target;
  }
  return std::nullopt;
}

base::Task<docker::Files> GitCommit::read(std::vector<std::string> paths) {
  std::string ids;
  size_t bytes = 0;
  for (const std::string& each : paths) {
    ids += entries_.at(each).object + "\n";
    bytes += entries_.at(each).size;
  }
  if (bytes > maxGitRead) throw base::ApiError(400, "the files are larger than 256 MiB in all");
  std::vector<std::string> words{"cat-file", "--batch=%(objectsize)"};
  const std::string output = co_await session_->run(words, std::move(ids), gitFetchTimeout);
  docker::Files files;
  std::string_view rest = output;
  for (std::string& each : paths) {
    const size_t end = rest.find('\n');
    const std::optional<uint64_t> size = base::parseCount(rest.substr(0, end));
    if (end == rest.npos || !size || rest.size() < end + *size + 2)
      throw base::ApiError(502, "Git did not return the file " + each);
    files.emplace(std::move(each), rest.substr(end + 1, *size));
    rest.remove_prefix(end + *size + 2);
  }
  co_return files;
}

std::string Git::nameOfSecret(const std::string& reference) const {
  const services::DataObject* secret =
      reference.empty() ? nullptr : secrets_.data(services::DataKind::secret, reference).object;
  return secret ? secret->name : reference;
}

base::Task<std::unique_ptr<GitSession>> Git::open(GitRemote remote) const {
  std::string address;
  if (remote.isRestricted) address = co_await admitRemote(loop_, access_, remote);
  if (::access(gitProgram, X_OK) != 0)
    throw base::ApiError(501, "Git is not installed on this node; install the package git");
  const services::DataObject* secret =
      remote.secret.empty() ? nullptr
                            : secrets_.data(services::DataKind::secret, remote.secret).object;
  if (!remote.secret.empty() && !secret)
    throw base::ApiError(400, "the secret for " + remote.url +
                                  " does not exist; create it with \"docker secret create\"");
  const std::string credentials(
      secret ? base::utf8Text(services::dataOf(*secret), "the secret for " + remote.url) : "");
  co_return std::make_unique<GitSession>(loop_, remote, credentials, address);
}

base::Task<Git::Head> Git::resolve(GitRemote remote) {
  const std::unique_ptr<GitSession> session = co_await open(remote);
  const bool isCommit = RE2::FullMatch(remote.ref, gitCommitPattern);
  const std::string ref = remote.ref.empty() || isCommit ? "HEAD" : remote.ref;
  std::vector<std::string> words{"ls-remote"}, patterns{ref, ref + "^{}"};
  const std::string refs = co_await session->runOnRemote(words, patterns, gitLookupTimeout);
  Head head{remote.ref, session->hostKey()};
  if (isCommit) co_return head;
  // The patterns also match the ends of longer names.
  for (const std::string& name :
       {ref, "refs/heads/" + ref, "refs/tags/" + ref + "^{}", "refs/tags/" + ref}) {
    if (RE2::PartialMatch(
            refs, std::string("(?m)^(") + gitCommitPattern + ")\t" + RE2::QuoteMeta(name) + "$",
            &head.commit))
      co_return head;
  }
  throw base::ApiError(400, remote.url + (remote.ref.empty() ? " has no default branch"
                                                             : " has no branch or tag " + ref));
}

base::Task<std::map<std::string, std::string>> Git::listRefs(GitRemote remote,
                                                             std::vector<std::string> refs) {
  const std::unique_ptr<GitSession> session = co_await open(std::move(remote));
  std::vector<std::string> words{"ls-remote"};
  refs.emplace_back("refs/heads/*");
  const std::string listed = co_await session->runOnRemote(words, refs, gitLookupTimeout);
  const RE2 line(std::string("(") + gitCommitPattern + ")\t(?:refs/heads/)?([^\n]+)\n",
                 RE2::Latin1);
  re2::StringPiece rest(listed);
  std::map<std::string, std::string> commits;
  for (std::string commit, name; RE2::Consume(&rest, line, &commit, &name);) commits[name] = commit;
  co_return commits;
}

base::Task<GitCommit> Git::fetch(GitRemote remote, std::string id) {
  std::unique_ptr<GitSession> session = co_await open(remote);
  GitCommit commit(std::move(session));
  std::vector<std::string> words{"init", "--quiet", "--bare", "--template="}, refs{id};
  if (id.size() == sha256Digits) words.emplace_back("--object-format=sha256");
  co_await commit.session_->run(words, "", gitLookupTimeout);
  words = {"fetch", "--quiet", "--depth=1", "--no-tags"};
  co_await commit.session_->runOnRemote(words, refs, gitFetchTimeout);
  words = {"ls-tree", "-r", "-l", "-z", id};
  const std::string tree = co_await commit.session_->run(words, "", gitFetchTimeout);
  const RE2 entry(R"((\d+) \w+ (\w+) +(\S+)\t([^\x00]*)\x00)", RE2::Latin1);
  re2::StringPiece rest(tree);
  std::vector<std::string> links;
  for (std::string mode, blob, size, path;
       RE2::Consume(&rest, entry, &mode, &blob, &size, &path);) {
    if (docker::resolvePath("", path) != path) continue;
    using Kind = GitEntry::Kind;
    const Kind kind = mode == "100755"   ? Kind::program
                      : mode == "120000" ? Kind::link
                      : mode == "160000" ? Kind::submodule
                                         : Kind::file;
    const size_t bytes = base::parseCount(size).value_or(0);
    commit.entries_[path] = {kind, blob, bytes};
    if (kind <= Kind::program) commit.files_.push_back({path, bytes});
    if (kind == Kind::link) links.push_back(path);
  }
  if (!links.empty()) commit.links_ = co_await commit.read(std::move(links));
  std::ranges::sort(commit.files_, {}, &docker::FileEntry::path);
  co_return commit;
}

}  // namespace apps
