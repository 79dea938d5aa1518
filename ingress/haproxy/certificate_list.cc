#include "ingress/haproxy/certificate_list.h"

#include <algorithm>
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

// With a comment that changes with what the files hold.
std::string lineOf(const Certificate& certificate, const std::string& directory,
                   const std::string& host = {}) {
  const std::string stapled = stapledPath(certificate, directory);
  if (!std::filesystem::exists(stapled))
    return "# " + certificate.digest + "\n" + certificate.file + " " + host + "\n";
  return "# " + base::sha256(fileContent(stapled + ".ocsp")) + "\n" + stapled + " " + host + "\n";
}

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
    if (auto shared = sources.shared.find(each.name); shared != sources.shared.end())
      each.name = shared->second.name;
  }
  return found;
}

// The first line is the default; of several for one host the first counts.
std::string certificateList(const BalancePlan& plan, const Certificates& certificates,
                            const Authority& authority, const std::string& directory,
                            std::vector<std::string>& problems) {
  // Files have other names, and so are made anew, with another authority and before they end.
  const std::string generation =
      base::sha256(authority.certificate) +
      std::to_string(cluster::wallNow().time_since_epoch() / (cluster::certificateLife * 2 / 3));
  WantedFiles own;
  std::string list;
  auto addOwn = [&](const std::string& host) {
    const std::string file = directory + "/own/" + base::sha256(generation + host) + ".pem";
    if (own.try_emplace(file, [&authority, host] { return signedBy(authority, host); }).second)
      list += file + "\n";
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
        list += lineOf(*named, directory, host);
      } else if (!certificates.has(host)) {
        addOwn(host);
      }
    }
  }
  for (const Certificate& each : certificates.all) list += lineOf(each, directory);
  keepFiles(directory + "/own", std::move(own));
  return list;
}

}  // namespace ingress
