#include "clients/cli/ssh_host.h"

#include <fcntl.h>

#include <filesystem>
#include <sstream>
#include <system_error>

#include "clients/cli/errors.h"
#include "clients/cli/installer.h"
#include "clients/cli/table.h"

namespace cli {
namespace {

constexpr int sshFailed = 255;  // ssh's own exit status
// A login script may print text of its own, so results follow this word on the last line.
constexpr std::string_view resultMark = "drover-result";

std::istringstream resultOf(const std::string& output) {
  const size_t mark = output.rfind(resultMark);
  return std::istringstream(mark == output.npos ? "" : output.substr(mark + resultMark.size()));
}

}  // namespace

SshHost::SshHost(std::string destination) : destination_(std::move(destination)) {
  if (!isSshDestination(destination_))
    throw UsageError("invalid host \"" + printable(destination_) +
                     "\"; use [USER@]HOST or ssh://[USER@]HOST[:PORT]");
  std::istringstream result = resultOf(
      run("set -- $SSH_CONNECTION; echo " + std::string(resultMark) +
              " $(id -u) $(sudo -n true >/dev/null 2>&1 && echo sudo || echo none) $(uname -n) $3",
          MemoryFile().fd()));
  std::string user, sudo;
  result >> user >> sudo >> hostname_ >> address_;
  if (user != "0" && sudo != "sudo")
    throw std::runtime_error(
        "cannot become root on " + destination_ +
        ": sudo is missing or needs a password; connect as root, or allow sudo without a password");
  if (user != "0") sudo_ = "sudo -n ";
}

SshHost::~SshHost() {
  try {
    const MemoryFile nothing;
    const Process::Streams silent{nothing.fd(), nothing.fd(), nothing.fd()};
    if (!directory_.empty()) Process(ssh(shellCommand({"rm", "-rf", directory_})), silent).wait();
    Process({"ssh", "-S", control_.path() + "/ssh", "-O", "exit", "--", destination_}, silent)
        .wait();
  } catch (const std::exception&) {
    // The shared connection ends by itself after a minute.
  }
}

// The login shell may not be a POSIX shell, so it only starts one.
Words SshHost::ssh(const std::string& script) const {
  return {"ssh",
          "-T",
          "-S",
          control_.path() + "/ssh",
          "-o",
          "ControlMaster=auto",
          "-o",
          "ControlPersist=60",
          "-o",
          "ConnectTimeout=10",
          "-o",
          "ServerAliveInterval=15",
          "--",
          destination_,
          "sh -c " + shellQuoted(script)};
}

std::string SshHost::run(const std::string& script, int input) {
  const MemoryFile out, err;
  const int status = Process(ssh(script), {input, out.fd(), err.fd()}).wait();
  if (status == 0) return out.text();
  const std::string why = printable(err.text());
  if (status != sshFailed)
    throw std::runtime_error("a command failed on " + destination_ + ": " + why);
  throw std::runtime_error("cannot connect to " + destination_ + ": " + why +
                           "\nMake sure that \"ssh " + destination_ +
                           "\" works, for example with \"ssh-copy-id\".");
}

std::string SshHost::store(const std::string& name, int content) {
  std::string path = directory_ + "/" + name;
  run("cat >" + shellQuoted(path), content);
  return path;
}

std::string SshHost::storeFile(const std::string& name, const std::string& path) {
  const base::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) throw std::system_error(errno, std::generic_category(), "cannot read " + path);
  return store(name, file.get());
}

void SshHost::upload(const Package& package) {
  resultOf(run("echo " + std::string(resultMark) + " $(mktemp -d /tmp/drover-XXXXXX)",
               MemoryFile().fd())) >>
      directory_;
  if (directory_.empty())
    throw std::runtime_error("cannot create a directory in /tmp on " + destination_);
  store("install.sh", MemoryFile(installerScript()).fd());
  packageArguments_ = package.arguments;
  if (package.path.empty()) return;
  if (std::filesystem::is_directory(package.path)) return uploadFromRelease(package.path);
  packageArguments_.insert(packageArguments_.end(),
                           {"--package", storeFile("drover.deb", package.path)});
}

// Only the installer knows which of the release's files suits its host.
void SshHost::uploadFromRelease(const std::string& release) {
  storeFile("SHA256SUMS", release + "/SHA256SUMS");
  if (std::filesystem::exists(release + "/SHA256SUMS.sig"))
    storeFile("SHA256SUMS.sig", release + "/SHA256SUMS.sig");
  packageArguments_.insert(packageArguments_.end(), {"--package", directory_});
  Words command{"sh", directory_ + "/install.sh", "--print-file"};
  command.insert(command.end(), packageArguments_.begin(), packageArguments_.end());
  const std::string output = runAsRoot(command), name = output.substr(output.rfind('\n') + 1);
  if (!name.starts_with("drover") || name.contains('/'))
    throw std::runtime_error(destination_ + " did not name a file of the release");
  storeFile(name, release + "/" + name);
}

void SshHost::install(Words arguments, const std::map<std::string, std::string>& secrets) {
  for (const auto& [option, content] : secrets)
    arguments.insert(arguments.end(), {option, store(option.substr(2), MemoryFile(content).fd())});
  arguments.insert(arguments.begin(), packageArguments_.begin(), packageArguments_.end());
  arguments.insert(arguments.begin(), {"sh", directory_ + "/install.sh"});
  const MemoryFile nothing;
  // With one stream, the lines arrive in their order.
  if (Process(ssh(sudo_ + shellCommand(arguments) + " 2>&1"),
              {nothing.fd(), STDERR_FILENO, STDERR_FILENO})
          .wait() != 0)
    throw std::runtime_error("the installer failed on " + destination_ +
                             "; correct the cause, and run the command again");
}

std::string SshHost::runAsRoot(const Words& command) {
  return run(sudo_ + shellCommand(command), MemoryFile().fd());
}

}  // namespace cli
