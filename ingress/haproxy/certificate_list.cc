#include "ingress/haproxy/certificate_list.h"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <set>

#include "base/digest.h"
#include "base/private_file.h"
#include "cluster/ca/certificates.h"
#include "ingress/tls/ocsp.h"

namespace ingress {
namespace {

constexpr const char* defaultHost = "drover.invalid";

// Has exactly these files in the directory. One that is there stays as it is.
using WantedFiles = std::map<std::string, std::function<std::string()>>;
void keepFiles(const std::string& directory, WantedFiles wanted) {
  if (std::filesystem::create_directories(directory))
    std::filesystem::permissions(directory, std::filesystem::perms::owner_all);
  for (const auto& each : std::filesystem::directory_iterator(directory)) {
    if (wanted.erase(each.path()) == 0) std::filesystem::remove(each.path());
  }
  for (const auto& [path, content] : wanted) base::writePrivateFile(path, content());
}

std::string signedBy(const Authority& authority, const std::string& host) {
  cluster::Credentials made = cluster::makeServer(
      host, authority.cluster, {authority.certificate, cluster::Secret(authority.key)},
      cluster::wallNow());
  return made.certificate + std::string(made.key.reveal());
}

// Collects the lines of a list and the files that they name.
class ListWriter {
 public:
  explicit ListWriter(const std::string& directory) : directory_(directory) {}

  // Adds a certificate that `sign` creates if its file does not exist. `version` stands for it.
  void addSigned(const std::string& version, const std::string& host,
                 std::function<std::string()> sign) {
    if (const std::string file = add(version + host, {host}, ""); !file.empty())
      files_[file] = std::move(sign);
  }

  void addStored(const Certificate& certificate, const std::string& host) {
    const std::string staple = fileContent(stapledPath(certificate, directory_) + ".ocsp");
    const std::string file = add(certificate.digest + staple + host,
                                 host.empty() ? certificate.hosts : std::vector{host}, host);
    if (file.empty()) return;
    files_[file] = [source = certificate.file] { return fileContent(source); };
    if (!staple.empty()) files_[file + ".ocsp"] = [staple] { return std::string(staple); };
  }

  CertificateList finish() {
    keepFiles(directory_ + "/served", std::move(files_));
    // Earlier versions stored the certificates of the cluster's CA there.
    std::filesystem::remove_all(directory_ + "/own");
    return std::move(list_);
  }

 private:
  // Returns the line's file, or an empty text if the list has the line already.
  std::string add(std::string identity, const std::vector<std::string>& names,
                  const std::string& host) {
    if (!identities_.insert(identity).second) return {};
    for (const std::string& name : names) identity += lastFileOf_[name];
    std::string file = directory_ + "/served/" + base::sha256(identity) + ".pem";
    for (const std::string& name : names) lastFileOf_[name] = file;
    list_.push_back({file, host});
    return file;
  }

  std::string directory_;
  CertificateList list_;
  WantedFiles files_;
  std::set<std::string> identities_;
  std::map<std::string, std::string> lastFileOf_;  // by host name
};

}  // namespace

std::vector<std::string> certifiedHosts(const Route& route) {
  const labels::Router& router = route.router;
  bool isTls =
      router.isTls || std::any_of(route.entries.begin(), route.entries.end(),
                                  [](const Entry& each) { return each.kind == Entry::Kind::tls; });
  if (!isTls || router.isPassedThrough) return {};
  std::vector<std::string> hosts = router.domains;
  if (hosts.empty()) {
    for (const labels::Condition& each : router.any) hosts.push_back(exactHost(each));
  }
  std::erase_if(hosts, [](std::string_view host) {
    if (host.starts_with("*.")) host.remove_prefix(2);
    return host.empty() || host.size() > 253 ||
           host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") != host.npos;
  });
  return hosts;
}

Certificates collectCertificates(const CertificateSources& sources, const std::string& directory,
                                 const Certificates& before) {
  WantedFiles files;
  for (const auto& each : sources.shared)
    files[directory + "/shared/" + each.first + ".pem"] = [&each] { return each.second.pem; };
  keepFiles(directory + "/shared", std::move(files));
  Certificates found = readCertificates({sources.directory, directory + "/shared"}, before);
  for (Certificate& each : found.all) {
    const auto shared = sources.shared.find(each.name);
    if (shared == sources.shared.end()) continue;
    each.name = shared->second.name;
    each.isShared = true;
  }
  return found;
}

// The first line is the default; of several for one host the first counts.
CertificateList certificateList(const BalancePlan& plan, const Certificates& certificates,
                                const Authority& authority, const std::string& directory,
                                std::vector<std::string>& problems) {
  // Files have other names, and so are made anew, with another authority and before they end.
  const std::string generation =
      base::sha256(authority.certificate) +
      std::to_string(cluster::wallNow().time_since_epoch() / (cluster::certificateLife * 2 / 3));
  ListWriter list(directory);
  auto addOwn = [&](const std::string& host) {
    list.addSigned(generation, host, [&authority, host] { return signedBy(authority, host); });
  };
  addOwn(defaultHost);
  for (const Route& route : plan.routes) {
    const std::string& asked = route.router.certificate;
    auto named = std::find_if(certificates.all.begin(), certificates.all.end(),
                              [&](const Certificate& each) { return each.name == asked; });
    if (!asked.empty() && named == certificates.all.end())
      problems.push_back("there is no certificate " + asked + " for " + route.router.name);
    for (const std::string& host : certifiedHosts(route)) {
      if (named != certificates.all.end()) {
        list.addStored(*named, host);
      } else if (!certificates.has(host)) {
        addOwn(host);
      }
    }
  }
  // An expired certificate would hide its successor.
  for (const Certificate& each : certificates.all) {
    if (each.until > std::time(nullptr)) list.addStored(each, "");
  }
  return list.finish();
}

}  // namespace ingress
