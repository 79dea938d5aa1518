#include "workloads/apps/model/build.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/size.h"
#include "base/utf8.h"
#include "base/wall_clock.h"

namespace apps {
namespace {

constexpr size_t maxBuildOutput = size_t{1} << 20, maxBuildLine = size_t{64} << 10;
constexpr size_t maxBuildError = 600;

}  // namespace

void StackBuild::end(const char* finalState, int errorStatus, std::string why) {
  state = finalState;
  status = errorStatus;
  error = std::move(why);
  endedAt = base::unixTime();
}

int deployStatusAfter(const StackBuild& failed, const std::vector<StackBuild>& earlier) {
  // A step that fills /dev/shm or a tmpfs prints the same error as a full disk, at every attempt.
  constexpr int maxAttemptsOutOfSpace = 3;
  const auto isOutOfSpace = [&failed](const StackBuild& each) {
    return each.commit == failed.commit && each.status == buildOutOfSpaceStatus;
  };
  if (isOutOfSpace(failed) &&
      std::ranges::count_if(earlier, isOutOfSpace) + 1 >= maxAttemptsOutOfSpace)
    return 422;
  return failed.status >= 400 && failed.status < 600 ? static_cast<int>(failed.status) : 500;
}

void BuildJob::fields(base::Fields& f) {
  f("ID", id)("Stack", stack)("Commit", commit)("URL", remote.url)("Secret", remote.secret);
  f("CA", remote.ca)("HostKey", remote.hostKey)("RestrictedRemote", remote.isRestricted);
  f("BakeFile", bakeFile)("Targets", targets)("Paths", paths)("BaseImages", baseImages);
  f("Secrets", secrets)("Hidden", hidden)("RegistryAuth", registryAuth);
  f("HostNetwork", usesHostNetwork)("Restricted", isRestricted)("Preview", isPreview);
}

void BuildOutput::append(std::string_view bytes) {
  while (!bytes.empty()) {
    const size_t end = std::min(bytes.find('\n'), bytes.size());
    partial_.append(bytes.substr(0, std::min(end, 2 * maxBuildLine - partial_.size())));
    if (end < bytes.size()) addLine(std::exchange(partial_, {}));
    bytes.remove_prefix(std::min(end + 1, bytes.size()));
  }
}

void BuildOutput::addLine(std::string line) {
  // A color code inside a secret would keep it from being hidden.
  static const RE2 escapeSequence("\x1b\\[[0-?]*[ -/]*[@-~]", RE2::Latin1);
  RE2::GlobalReplace(&line, escapeSequence, "");
  const bool isFirstSecret =
      !hasPrintedSecret_ && std::ranges::any_of(secrets_, [&line](const std::string& each) {
        return line.contains(each);
      });
  if (isFirstSecret) {
    hasPrintedSecret_ = true;
    text_.append("WARNING: ").append(printedSecretWarning).append("\n");
  }
  // The line is cut afterwards, so that the cut shows no part of a secret.
  line = redaction_.apply(std::move(line)).substr(0, maxBuildLine);
  if (!base::isText(line))
    std::ranges::replace_if(
        line, [](unsigned char each) { return each == 0 || each > 0x7f; }, '?');
  text_.append(line).append("\n");
  if (text_.size() <= maxBuildOutput) return;
  const size_t dropped = text_.find('\n', text_.size() - maxBuildOutput + maxBuildLine) + 1;
  text_.erase(0, dropped);
  start_ += dropped;
}

api::BuildLog BuildOutput::read(uint64_t offset) const {
  const uint64_t end = start_ + text_.size();
  size_t from = offset > end ? 0 : offset - std::min(offset, start_);
  if (from > 0) from = text_.rfind('\n', from - 1) + 1;
  return {text_.substr(from), end};
}

std::string BuildOutput::lastError() const {
  size_t start = text_.rfind("\nERROR: ");
  if (start != text_.npos) start += std::string_view("\nERROR: ").size();
  if (start == text_.npos) start = text_.size() < 2 ? 0 : text_.rfind('\n', text_.size() - 2) + 1;
  std::string line = text_.substr(start, std::min(text_.find('\n', start) - start, maxBuildError));
  while (!base::isText(line)) line.pop_back();
  return line;
}

std::string BuildOutput::encode() const {
  return std::to_string(start_) + "\n" + text_;
}

BuildOutput BuildOutput::decode(std::string_view file) {
  BuildOutput output;
  const size_t end = file.find('\n');
  if (end == file.npos) return output;
  output.start_ = base::parseCount(file.substr(0, end)).value_or(0);
  output.text_ = file.substr(end + 1);
  return output;
}

}  // namespace apps
