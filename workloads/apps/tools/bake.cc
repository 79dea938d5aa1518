#include "workloads/apps/tools/bake.h"

#include <fcntl.h>
#include <re2/re2.h>
#include <unistd.h>

#include <fstream>
#include <sstream>
#include <system_error>

#include "base/acceptor.h"
#include "base/api_error.h"
#include "base/base64.h"
#include "base/carried_program.h"
#include "base/duration.h"
#include "base/poll.h"
#include "base/sandbox.h"
#include "base/tunnel.h"
#include "docker/registry_auth.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/tools/cli_plugin.h"

namespace apps {
namespace {

// gRPC's status, after Buildx's prefixes. The error of a step starts with "process".
constexpr const char* lostEngineError =
    "^((target [^ ]+|failed to [a-z ]+|rpc error): )*(code = )?Unavailable";

std::string dockerConfigOf(const docker::RegistryAuths& auths) {
  JsonEdit config;
  for (const auto& [registry, encoded] : auths) {
    const JsonEdit given(docker::decodedRegistryAuth(encoded));
    JsonEdit entry;
    if (const std::string user = plainText(given["username"]); !user.empty())
      entry.setText("auth", base::toBase64(user + ":" + plainText(given["password"])));
    for (const char* name : {"identitytoken", "registrytoken"}) {
      if (given[name].IsString()) entry.set(name, given[name]);
    }
    config.setMember("auths", registry == "docker.io" ? "https://index.docker.io/v1/" : registry,
                     entry.json());
  }
  return config.text();
}

// Sets `refusal` if it ends the build because of an outdated image.
base::Task<> relayToEngine(docker::Engine& engine, orchestrator::BaseImages& baseImages,
                           base::Fd accepted, std::string& refusal) {
  base::Stream client(engine.loop(), std::move(accepted));
  const std::unique_ptr<base::HttpConnection> upstream = co_await engine.connect(true);
  orchestrator::BaseImages::Guard guard =
      baseImages.guard(client, [&refusal](const std::string& reason) { refusal = reason; });
  co_await base::tunnel(client, *upstream->stream, std::move(guard.request),
                        std::move(guard.response));
}

// Returns false once nothing more can be read now.
bool readBuildOutput(base::Loop& loop, int pipe, BuildOutput& output) {
  const std::span<char> buffer = loop.scratch();
  const ssize_t count = ::read(pipe, buffer.data(), buffer.size());
  if (count > 0) output.append({buffer.data(), static_cast<size_t>(count)});
  return count > 0;
}

base::Task<> followBuildOutput(base::Loop& loop, int pipe, BuildOutput& output) {
  base::Poll poll(loop, pipe);
  for (;;) {
    co_await poll.readable();
    readBuildOutput(loop, pipe, output);
  }
}

base::SandboxedCommand bakeCommand(const base::SandboxDirectory& home, const BuildJob& job,
                                   const BakeRun& run) {
  base::SandboxedCommand command{
      .words = {run.program, "bake", "--file=bake.json", "--progress=plain",
                "--metadata-file=metadata.json", "--allow=fs.read=" + run.checkout},
      .environment = {"HOME=" + home.path(), "TMPDIR=" + home.path(),
                      "DOCKER_CONFIG=" + home.path(),
                      "DOCKER_HOST=unix://" + home.path() + "/docker.sock", "BUILDX_GIT_INFO=false",
                      "BUILDX_NO_DEFAULT_ATTESTATIONS=1"},
      // Buildx, and not the engine, asks a registry for its token.
      .readable = {run.checkout, "/etc/resolv.conf", "/etc/hosts", "/etc/nsswitch.conf",
                   "/etc/ssl/certs", "/etc/pki", "/usr/share/ca-certificates",
                   "/usr/local/share/ca-certificates"},
      .writesFiles = true,
      .usesNetwork = true,
      .timeout = run.timeout,
      .queue = base::SandboxQueue::build};
  if (job.usesHostNetwork) command.words.emplace_back("--allow=network.host");
  for (const char* name : {"https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"}) {
    if (const char* value = std::getenv(name))
      command.environment.push_back(std::string(name) + "=" + value);
  }
  return command;
}

}  // namespace

std::string findBuildx(std::string configured) {
  // That of a distribution may be too old.
  if (const auto carried = base::carriedProgram("docker-buildx"); carried && configured.empty())
    return *carried;
  if (auto found = findCliPlugin("buildx", std::move(configured))) return *found;
  throw base::ApiError(501,
                       "Buildx is not installed; install the package docker-buildx-plugin or "
                       "docker-buildx, or set buildx_program");
}

base::Task<std::string> bake(docker::Engine& engine, orchestrator::BaseImages& baseImages,
                             const BuildJob& job, BakeRun run, BuildOutput& output) {
  base::Loop& loop = engine.loop();
  const base::SandboxDirectory home("/dev/shm", builderUser);
  home.write("bake.json", job.bakeFile);
  home.write("config.json", dockerConfigOf(job.registryAuth));
  for (size_t i = 0; i < job.secrets.size(); i++)
    home.write("secrets/" + std::to_string(i), base::fromBase64(job.secrets[i]).value_or(""));
  int ends[2] = {-1, -1};
  if (::symlink(run.checkout.c_str(), (home.path() + "/source").c_str()) != 0 ||
      ::pipe2(ends, O_CLOEXEC) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot prepare the build");
  const base::Fd reader(ends[0]), writer(ends[1]);
  ::fcntl(reader.get(), F_SETFL, O_NONBLOCK);
  base::SocketOwner owner;
  if (::geteuid() == 0) owner.group = builderUser;
  const base::Fd listener = base::listenUnix(home.path() + "/docker.sock", owner);

  std::string refusal;
  // Buildx reports a connection that breaks.
  base::Scope tasks([](const std::exception_ptr&) {});
  tasks.spawn(followBuildOutput(loop, reader.get(), output));
  tasks.spawn(base::acceptAll(
      loop, listener.get(),
      [&](base::Fd accepted) {
        tasks.spawn(relayToEngine(engine, baseImages, std::move(accepted), refusal));
      },
      [](const std::string&) {}));
  base::SandboxedCommand command = bakeCommand(home, job, run);
  command.output = writer.get();
  const base::CommandResult result = co_await base::runSandboxed(loop, home, std::move(command));
  while (readBuildOutput(loop, reader.get(), output)) continue;

  if (!refusal.empty()) throw base::ApiError(503, refusal);
  if (result.status == base::timedOutStatus)
    throw base::ApiError(400, "it did not finish in " + base::shortDuration(run.timeout) +
                                  " (the setting build_timeout)");
  if (result.status != 0 &&
      RE2::PartialMatch(output.lastError(), "^(unknown flag: --allow|.*entitlement.*fs.read)"))
    throw base::ApiError(
        501, run.program + " is older than Buildx 0.19; set buildx_program to a newer one");
  if (result.status != 0 && RE2::PartialMatch(output.lastError(), lostEngineError))
    throw base::ApiError(503, "its engine has stopped: " + output.lastError());
  if (result.status != 0) throw base::ApiError(400, output.lastError());
  std::ostringstream metadata;
  metadata << std::ifstream(home.path() + "/metadata.json").rdbuf();
  co_return metadata.str();
}

}  // namespace apps
