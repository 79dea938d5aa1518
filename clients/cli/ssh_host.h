#pragma once

// A host that the system's ssh reaches, with the user's configuration and host key checking.
// Commands share one connection, so that a passphrase is requested once.

#include <map>
#include <string>

#include "clients/cli/process.h"

namespace cli {

// A package as the user named it: a local file, the directory of a release, a URL, or a version.
struct Package {
  std::string path;  // to upload from; empty if the host downloads the package
  Words arguments;   // for the installer
};

class SshHost {
 public:
  // Connects, and checks that commands can run as root. Changes nothing. Throws with a remedy.
  explicit SshHost(std::string destination);
  SshHost(const SshHost&) = delete;
  SshHost& operator=(const SshHost&) = delete;
  // Removes the uploaded files, and disconnects.
  ~SshHost();

  const std::string& destination() const { return destination_; }
  const std::string& hostname() const { return hostname_; }
  // The host's own address on this connection.
  const std::string& address() const { return address_; }

  // Uploads the installer and the package for install().
  void upload(const Package& package);
  // Runs the installer, whose progress goes to stderr. `secrets` has the content of a file for each
  // option that takes one. Throws if the installer fails.
  void install(Words arguments, const std::map<std::string, std::string>& secrets = {});
  // Runs a command as root, and returns its output. Throws if it fails.
  std::string runAsRoot(const Words& command);

 private:
  Words ssh(const std::string& script) const;
  std::string run(const std::string& script, int input);
  std::string store(const std::string& name, int content);
  std::string storeFile(const std::string& name, const std::string& path);
  void uploadFromRelease(const std::string& release);

  std::string destination_, hostname_, address_;
  std::string sudo_;       // the start of a command line; empty for root
  std::string directory_;  // on the host; empty before upload()
  Words packageArguments_;
  TemporaryDirectory control_;
};

}  // namespace cli
