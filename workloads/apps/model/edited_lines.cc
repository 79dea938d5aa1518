#include "workloads/apps/model/edited_lines.h"

#include <algorithm>

#include "base/digest.h"
#include "base/text_file.h"
#include "labels/text.h"
#include "workloads/apps/model/request.h"

namespace apps {
namespace {

constexpr size_t maxEditedLines = 1000, lineHashDigits = 16;

struct LineUse {
  uint64_t count = 0;
  std::string file;  // with `number`, the last place that has the line
  size_t number = 0;
};
using LineUses = std::map<std::string, LineUse>;  // by hash

// The CLI sends mounted files apart from the others, so they cannot be compared.
bool definesServices(const std::string& path, const docker::ProjectSearch& search) {
  const auto mountsIt = [&path](const std::string& bind) {
    return (path + "/").starts_with(bind + "/");
  };
  return std::ranges::contains(search.documents(), path) ||
         std::ranges::none_of(search.binds(), mountsIt);
}

// Hashes each line with the keys above it, so that the same line of two services differs.
void addLines(const std::string& path, std::string_view text, LineUses& lines) {
  struct Parent {
    size_t depth;
    std::string hash;  // of its key and those above
  };
  const auto hashOf = [](std::string above, std::string_view line) {
    return base::sha256(above.append(line)).substr(0, lineHashDigits);
  };
  // A browser drops the byte order mark of an uploaded file.
  text = base::withoutByteOrderMark(text);
  std::vector<Parent> parents{{0, ""}};
  size_t number = 0;
  for (const labels::Part& line : labels::parts(text, '\n')) {
    number++;
    if (line.text.empty() || line.text.starts_with('#')) continue;
    const size_t indentation = line.at - (text.rfind('\n', line.at) + 1);
    // The items of a list can be as far left as its key.
    const size_t depth = 2 * indentation + (line.text.starts_with('-') ? 2 : 1);
    while (parents.back().depth >= depth) parents.pop_back();
    LineUse& use = lines[hashOf(parents.back().hash, line.text)];
    use = {use.count + 1, path, number};
    parents.push_back(
        {depth, hashOf(parents.back().hash, line.text.substr(0, line.text.find(':')))});
  }
}

// The width of the indentation does not count, nor does the order, or the file that has a line.
LineUses linesIn(const docker::Files& files, const docker::ProjectSearch& search) {
  LineUses lines;
  for (const auto& [path, text] : files) {
    if (definesServices(path, search)) addLines(path, text, lines);
  }
  return lines;
}

docker::ProjectSearch searchOfSource(const std::string& stack, const Source& source) {
  return docker::searchFiles(source.files, optionsOf(stack, source));
}

}  // namespace

void recordEdit(const std::string& stack, const docker::Files& unedited, Source& source) {
  if (unedited.empty()) return;
  const docker::ProjectSearch search = searchOfSource(stack, source);
  docker::Files earlier = unedited;
  earlier.insert(source.files.begin(), source.files.end());
  LineUses before = linesIn(earlier, search), after = linesIn(source.files, search);
  for (const auto& each : after) before.try_emplace(each.first);
  std::map<std::string, uint64_t>& counts = source.uneditedLines;
  for (const auto& [hash, use] : before) {
    if (use.count != after[hash].count && counts.size() < maxEditedLines)
      counts.try_emplace(hash, use.count);
  }
  std::erase_if(counts, [&](const auto& each) { return each.second == after[each.first].count; });
}

std::string whyEditIsUndone(const std::string& stack, const Source& current, const Source& next) {
  if (current.uneditedLines.empty()) return {};
  LineUses edited = linesIn(current.files, searchOfSource(stack, current)),
           given = linesIn(next.files, searchOfSource(stack, next));
  std::string lacking, restored, file = current.composeFiles.front();
  for (const auto& [hash, unedited] : current.uneditedLines) {
    const LineUse &stored = edited[hash], &own = given[hash];
    if (stored.count > unedited && own.count < stored.count) {
      lacking = "lack line " + std::to_string(stored.number) + " of the stored " + stored.file;
      file = stored.file;
    } else if (stored.count < unedited && own.count > stored.count) {
      restored = "restore line " + std::to_string(own.number) + " of " + own.file;
    }
  }
  if (lacking.empty() && restored.empty()) return {};
  std::string options;
  if (current.composeFiles.size() > next.composeFiles.size()) {
    for (const std::string& each : current.composeFiles) options.append(" -f ").append(each);
    options = " and deploy with" + options;
  }
  return "this would undo an edit in the web UI, because the new files " +
         (lacking.empty() ? restored : lacking) +
         "; print the stored file with \"docker drover stack export " + stack + " --file " + file +
         "\", take over its changes" + options + ", or deploy with --force";
}

}  // namespace apps
