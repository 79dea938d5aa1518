#include "clients/cli/certificate_files.h"

#include <filesystem>
#include <ostream>

#include "base/private_file.h"
#include "clients/api/signin.h"
#include "clients/cli/certificates.h"
#include "clients/cli/installer.h"
#include "clients/cli/login_link.h"

namespace cli {

ClientCertificate clientCertificateOf(const api::ClientCertificate& issued,
                                      const std::string& key) {
  ClientCertificate read{issued.environment, issued.host, issued.ca, issued.certificate, key};
  if (read.host.empty())
    throw std::runtime_error(
        "the node has no listener for Docker clients; add tcp://0.0.0.0:2376 to its setting "
        "listen, and sign in again with your password. The web UI works without it");
  // They become part of a path and of the Docker CLI's arguments.
  constexpr std::string_view scheme = "tcp://";
  if (!isPlainName(read.environment) || !read.host.starts_with(scheme) ||
      !parseServerAddress(std::string_view(read.host).substr(scheme.size())) ||
      read.certificate.empty())
    throw std::runtime_error("the server's response has no valid certificate and address");
  return read;
}

void prepareCertificateDirectory(const std::string& directory) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (fs::create_directories(directory, error))
    fs::permissions(directory, fs::perms::owner_all, error);
  if (!error && ::access(directory.c_str(), W_OK | X_OK) != 0)
    error.assign(errno, std::generic_category());
  if (error) throw std::system_error(error, "cannot write to " + directory);
  const std::string certificate = directory + "/cert.pem";
  if (fs::exists(certificate) && isUserCertificate(readInput(certificate, maxCertificateFile)))
    return;
  if (fs::exists(certificate) || fs::exists(directory + "/key.pem") ||
      fs::exists(directory + "/ca.pem"))
    throw std::runtime_error(directory +
                             " has a ca.pem, cert.pem or key.pem that is not a drover user's; "
                             "choose another directory");
}

void writeCertificateFiles(Context& context, const std::string& directory,
                           const ClientCertificate& certificate) {
  prepareCertificateDirectory(directory);
  base::writePrivateFile(directory + "/cert.pem", certificate.certificate);
  base::writePrivateFile(directory + "/key.pem", certificate.key);
  base::writePrivateFile(directory + "/ca.pem", certificate.authority);
  context.err << "To use " << certificate.environment << ", run:\n  export DOCKER_TLS_VERIFY=1 "
              << "DOCKER_HOST=" << shellQuoted(certificate.host)
              << " DOCKER_CERT_PATH=" << shellQuoted(std::filesystem::canonical(directory).string())
              << "\n";
}

}  // namespace cli
