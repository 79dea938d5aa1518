#include "cluster/catalog/moving_name.h"

#include "docker/short_id.h"

namespace catalog {
namespace {

constexpr std::string_view mark = ".moving";

// Takes `.<letters and digits>` off its end, if it ends so.
std::string_view takeWord(std::string_view& text, size_t size, std::string_view letters) {
  if (text.size() <= size) return {};
  std::string_view word = text.substr(text.size() - size);
  bool fits = text[text.size() - size - 1] == '.' && word.find_first_not_of(letters) == word.npos;
  if (!fits) return {};
  text.remove_suffix(size + 1);
  return word;
}

}  // namespace

std::string movingName(std::string_view name, std::string_view id, std::string_view maker) {
  std::string made = std::string(name).append(mark);
  if (!maker.empty()) made.append(".").append(maker);
  return made.append(".").append(docker::shortId(id));
}

std::optional<MovingName> parseMovingName(std::string_view name) {
  std::string_view id = takeWord(name, docker::shortIdSize, "0123456789abcdef");
  if (id.empty()) return std::nullopt;
  if (!name.ends_with(mark)) takeWord(name, makerSize, "0123456789abcdefghijklmnopqrstuvwxyz");
  if (!name.ends_with(mark) || name.size() == mark.size()) return std::nullopt;
  name.remove_suffix(mark.size());
  return MovingName{std::string(name), std::string(id)};
}

std::string nameAfterMove(std::string_view name) {
  const std::optional<MovingName> moving = parseMovingName(name);
  return moving ? moving->name : std::string(name);
}

}  // namespace catalog
