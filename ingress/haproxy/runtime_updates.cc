#include "ingress/haproxy/runtime_updates.h"

#include <set>
#include <sstream>
#include <stdexcept>

#include "base/base64.h"
#include "ingress/haproxy/haproxy_socket.h"

namespace ingress {
namespace {

constexpr size_t maxPayload = 32 * 1024;  // bytes; a command has to fit into one buffer

std::string commandWord(std::string_view text) {
  std::string escaped;
  for (const char each : text) {
    if (each == ' ' || each == ';' || each == '\\') escaped += '\\';
    escaped += each;
  }
  return escaped;
}

// Sends a command and returns the response, which must contain `success`, or be blank if that is
// empty. An error never quotes the payload, which may be a private key.
std::string runHaproxyCommand(const std::string& socket, const std::string& command,
                              std::string_view success, std::string_view payload = {}) {
  if (payload.size() > 2 * maxPayload)
    throw std::runtime_error("the data for \"" + command + "\" is too large for a command");
  const std::optional<std::string> response =
      askHaproxy(socket, payload.empty() ? command : command + " <<\n" + std::string(payload));
  if (!response) throw std::runtime_error("HAProxy is not responding");
  const bool isDone = success.empty() ? response->find_first_not_of("\n ") == std::string::npos
                                      : response->contains(success);
  if (!isDone) throw std::runtime_error("HAProxy rejected \"" + command + "\": " + *response);
  return *response;
}

// Returns the blocks of a PEM file without comments and empty lines, which would end a payload.
std::string pemBlocks(const std::string& pem) {
  std::istringstream lines(pem);
  std::string blocks;
  bool isInBlock = false;
  for (std::string line; std::getline(lines, line);) {
    line.erase(line.find_last_not_of("\r \t") + 1);
    if (line.starts_with("-----BEGIN ")) isInBlock = true;
    if (isInBlock && !line.empty()) blocks += line + "\n";
    if (line.starts_with("-----END ")) isInBlock = false;
  }
  return blocks;
}

std::set<std::string> listedFiles(const std::string& socket, const std::string& list) {
  std::istringstream lines(runHaproxyCommand(socket, "show ssl crt-list " + list, "# "));
  std::set<std::string> files;
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty() && !line.starts_with('#')) files.insert(line.substr(0, line.find(' ')));
  }
  return files;
}

}  // namespace

void replaceTable(const std::string& socket, const std::string& file, std::string_view rows) {
  constexpr std::string_view created = "New version created: ";
  const std::string response =
      runHaproxyCommand(socket, "prepare map " + commandWord(file), created);
  const size_t begin = response.find(created) + created.size();
  const std::string version =
      "@" + response.substr(begin, response.find('\n', begin) - begin) + " " + commandWord(file);
  while (!rows.empty()) {
    const size_t end = std::min(rows.find('\n', maxPayload), rows.size() - 1) + 1;
    runHaproxyCommand(socket, "add map " + version, "", rows.substr(0, end));
    rows.remove_prefix(end);
  }
  runHaproxyCommand(socket, "commit map " + version, "");
}

void reloadCertificate(const std::string& socket, const std::string& file) {
  const std::string name = commandWord(file), staple = fileContent(file + ".ocsp");
  runHaproxyCommand(socket, "set ssl cert " + name, "Transaction ", pemBlocks(fileContent(file)));
  if (!staple.empty())
    runHaproxyCommand(socket, "set ssl cert " + name + ".ocsp", "Transaction ",
                      base::toBase64(staple) + "\n");
  runHaproxyCommand(socket, "commit ssl cert " + name, "Success!");
}

void updateCertificateList(const std::string& socket, const std::string& file,
                           const CertificateList& wanted) {
  const std::string list = commandWord(file);
  std::set<std::string> unwanted = listedFiles(socket, list);
  for (const ListedCertificate& each : wanted) {
    if (unwanted.erase(each.file) > 0) continue;
    runHaproxyCommand(socket, "new ssl cert " + commandWord(each.file), "New empty certificate");
    reloadCertificate(socket, each.file);
    runHaproxyCommand(socket, "add ssl crt-list " + list, "Success!",
                      each.file + " " + each.host + "\n");
  }
  for (const std::string& each : unwanted) {
    runHaproxyCommand(socket, "del ssl crt-list " + list + " " + commandWord(each), "deleted");
    runHaproxyCommand(socket, "del ssl cert " + commandWord(each), "deleted");
  }
}

}  // namespace ingress
