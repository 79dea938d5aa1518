#include "workloads/services/spec/image_user.h"

#include <algorithm>
#include <charconv>

#include "base/size.h"
#include "base/tar.h"
#include "labels/text.h"

namespace services {
namespace {

std::optional<uint32_t> parseUserId(std::string_view text) {
  const std::optional<uint64_t> number = base::parseCount(text);
  if (!number || *number > INT32_MAX) return std::nullopt;
  return static_cast<uint32_t>(*number);
}

}  // namespace

std::optional<UserIds> resolveUser(std::string_view given, std::string_view passwd) {
  const std::string_view name = given.substr(0, given.find(':'));
  std::optional<uint32_t> user = name.empty() || name == "root" ? 0 : parseUserId(name);
  std::optional<uint32_t> group =
      parseUserId(given.substr(std::min(name.size() + 1, given.size())));
  for (const labels::Part& line : labels::parts(passwd, '\n')) {
    const std::vector<labels::Part> fields = labels::parts(line.text, ':');
    if (fields.size() < 4 || (user ? parseUserId(fields[2].text) != user : fields[0].text != name))
      continue;
    user = parseUserId(fields[2].text);
    if (!group) group = parseUserId(fields[3].text);
    break;
  }
  return user ? std::optional(UserIds{*user, group.value_or(0)}) : std::nullopt;
}

bool hasEntryNamed(std::string_view name, std::string_view file) {
  return std::ranges::any_of(labels::parts(file, '\n'), [name](const labels::Part& line) {
    return line.text.substr(0, line.text.find(':')) == name;
  });
}

std::string_view firstFileOfArchive(std::string_view archive) {
  while (const std::optional<base::TarHeader> header = base::parseTarHeader(archive)) {
    archive.remove_prefix(base::tarBlock);
    if (header->type == base::TarHeader::file) return archive.substr(0, header->size);
    archive.remove_prefix(std::min<uint64_t>(archive.size(), base::paddedTarSize(header->size)));
  }
  return {};
}

}  // namespace services
