#include "base/yaml_tree.h"

#include <yaml.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <new>
#include <set>
#include <utility>

namespace base {
namespace {

// libyaml's parser over a text, and the event it is at.
class TreeEvents {
 public:
  explicit TreeEvents(std::string_view text) {
    if (!yaml_parser_initialize(&parser_)) throw std::bad_alloc();
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text.data()),
                                 text.size());
  }
  ~TreeEvents() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }
  TreeEvents(const TreeEvents&) = delete;
  TreeEvents& operator=(const TreeEvents&) = delete;

  // Moves to the next event; false where the text is not YAML.
  bool next() {
    yaml_event_delete(&event_);
    return yaml_parser_parse(&parser_, &event_) == 1;
  }
  yaml_event_type_t type() const { return event_.type; }
  // Of the problem if next() has failed, and otherwise of the event.
  size_t line() const {
    return (parser_.error ? parser_.problem_mark : event_.start_mark).line + 1;
  }
  std::string problem() const { return parser_.problem ? parser_.problem : "invalid YAML"; }
  // The anchor that the event defines or, for an alias, refers to.
  std::string anchor() const {
    const yaml_char_t* name = type() == YAML_ALIAS_EVENT    ? event_.data.alias.anchor
                              : type() == YAML_SCALAR_EVENT ? event_.data.scalar.anchor
                              : type() == YAML_MAPPING_START_EVENT
                                  ? event_.data.mapping_start.anchor
                                  : event_.data.sequence_start.anchor;
    return name ? reinterpret_cast<const char*>(name) : "";
  }
  std::string text() const {
    const auto& scalar = event_.data.scalar;
    std::string value(reinterpret_cast<const char*>(scalar.value), scalar.length);
    bool isNull = scalar.style == YAML_PLAIN_SCALAR_STYLE && (value == "null" || value == "~");
    return isNull ? std::string() : value;
  }

 private:
  yaml_parser_t parser_{};
  yaml_event_t event_{};
};

// Builds trees from events. Throws ApiError.
class TreeReader {
 public:
  TreeReader(std::string_view text, int maxDepth, bool allowsAliases)
      : events_(text), maxDepth_(maxDepth), allowsAliases_(allowsAliases) {
    advance();
  }

  std::optional<YamlNode> nextDocument() {
    advance();
    if (events_.type() == YAML_STREAM_END_EVENT) return std::nullopt;
    advance();
    YamlNode tree = read(0);
    advance();
    return tree;
  }

 private:
  [[noreturn]] void fail(int status, const std::string& why) const {
    throw ApiError(status, "line " + std::to_string(events_.line()) + ": " + why);
  }

  void advance() {
    if (!events_.next()) fail(400, events_.problem());
  }

  void checkDepth(int depth) const {
    if (depth >= maxDepth_)
      fail(413, "values are nested more than " + std::to_string(maxDepth_) + " levels deep");
  }

  // Counts a node that is about to be copied.
  void charge(const YamlNode& node, int depth) {
    copiedBytes_ += node.key.size() + node.text.size();
    if (++copiedNodes_ > maxCopiedNodes || copiedBytes_ > maxCopiedBytes)
      fail(413, "aliases expand to too much data");
    if (node.kind != YamlNode::Kind::text) checkDepth(depth);
    for (const YamlNode& each : node.items) charge(each, depth + 1);
  }

  // Reads the node that begins at this event, up to its last event.
  YamlNode read(int depth) {
    const std::string anchor = events_.anchor();
    if (events_.type() == YAML_ALIAS_EVENT) {
      auto found = anchors_.find(anchor);
      if (found == anchors_.end()) fail(400, "alias *" + anchor + " is not defined");
      charge(found->second, depth);
      return found->second;
    }
    YamlNode node;
    if (events_.type() == YAML_SCALAR_EVENT) {
      node.text = events_.text();
    } else {
      readItems(node, depth);
    }
    if (allowsAliases_ && !anchor.empty()) {
      charge(node, depth);
      anchors_[anchor] = node;
    }
    return node;
  }

  void readItems(YamlNode& node, int depth) {
    checkDepth(depth);
    const bool isMap = events_.type() == YAML_MAPPING_START_EVENT;
    node.kind = isMap ? YamlNode::Kind::map : YamlNode::Kind::list;
    const yaml_event_type_t end = isMap ? YAML_MAPPING_END_EVENT : YAML_SEQUENCE_END_EVENT;
    std::vector<YamlNode> merged;
    for (advance(); events_.type() != end; advance()) {
      YamlNode key;
      if (isMap) {
        key = read(depth + 1);
        if (key.kind != YamlNode::Kind::text) fail(400, "a key must be text");
        advance();
      }
      YamlNode item = read(depth + 1);
      item.key = std::move(key.text);
      if (!allowsAliases_ || item.key != "<<") {
        node.items.push_back(std::move(item));
      } else if (item.kind == YamlNode::Kind::list) {
        std::move(item.items.begin(), item.items.end(), std::back_inserter(merged));
      } else {
        merged.push_back(std::move(item));
      }
    }
    if (!merged.empty()) mergeInto(node, std::move(merged));
  }

  static void mergeInto(YamlNode& node, std::vector<YamlNode> maps) {
    std::set<std::string> keys;
    for (const YamlNode& each : node.items) keys.insert(each.key);
    for (YamlNode& map : maps) {
      for (YamlNode& each : map.items) {
        if (keys.insert(each.key).second) node.items.push_back(std::move(each));
      }
    }
  }

  static constexpr size_t maxCopiedNodes = 100'000, maxCopiedBytes = 8'000'000;

  TreeEvents events_;
  const int maxDepth_;
  const bool allowsAliases_;
  std::map<std::string, YamlNode> anchors_;
  size_t copiedNodes_ = 0, copiedBytes_ = 0;
};

}  // namespace

const YamlNode& YamlNode::operator[](std::string_view name) const {
  static const YamlNode none;
  auto found = std::ranges::find(items, name, &YamlNode::key);
  return kind == Kind::map && found != items.end() ? *found : none;
}

bool YamlNode::has(std::string_view name) const {
  return kind == Kind::map && std::ranges::find(items, name, &YamlNode::key) != items.end();
}

std::optional<YamlNode> parseYamlTree(std::string_view text) {
  constexpr int maxDepth = 16;
  if (text.size() > yamlTreeSizeLimit) return std::nullopt;
  try {
    return TreeReader(text, maxDepth, false).nextDocument().value_or(YamlNode());
  } catch (const ApiError&) {
    return std::nullopt;
  }
}

Result<std::vector<YamlNode>> parseYamlDocuments(std::string_view text) {
  constexpr int maxDepth = 64;
  try {
    TreeReader reader(text, maxDepth, true);
    std::vector<YamlNode> documents;
    while (std::optional<YamlNode> each = reader.nextDocument())
      documents.push_back(std::move(*each));
    return documents;
  } catch (const ApiError& error) {
    return Status(error.status(), error.what());
  }
}

YamlNode parseYamlFile(std::string_view text, std::string_view file) {
  Result<std::vector<YamlNode>> documents = parseYamlDocuments(text);
  if (!documents.ok()) throw ApiError(400, std::string(file) + ": " + documents.why());
  return documents.value().empty() ? YamlNode() : std::move(documents.value().front());
}

}  // namespace base
