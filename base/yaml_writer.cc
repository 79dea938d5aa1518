#include "base/yaml_writer.h"

#include <yaml.h>

#include <algorithm>
#include <cctype>
#include <stdexcept>

#include "base/base64.h"
#include "base/text.h"

namespace base {
namespace {

// The emitter knows YAML's syntax, but not which plain words a reader takes for other types.
bool readsAsString(std::string_view text) {
  constexpr std::string_view keywords[] = {"y",   "n",    "yes",   "no",  "on",
                                           "off", "true", "false", "null"};
  return !text.empty() && (std::isalpha(static_cast<unsigned char>(text[0])) || text[0] == '/') &&
         !std::ranges::contains(keywords, lowered(text));
}

class YamlEmitter {
 public:
  YamlEmitter() {
    if (!::yaml_emitter_initialize(&emitter_)) throw std::bad_alloc();
    auto append = [](void* text, unsigned char* bytes, size_t size) {
      static_cast<std::string*>(text)->append(reinterpret_cast<const char*>(bytes), size);
      return 1;
    };
    ::yaml_emitter_set_output(&emitter_, append, &text_);
    ::yaml_emitter_set_unicode(&emitter_, 1);
    ::yaml_emitter_set_width(&emitter_, -1);
  }
  YamlEmitter(const YamlEmitter&) = delete;
  YamlEmitter& operator=(const YamlEmitter&) = delete;
  ~YamlEmitter() { ::yaml_emitter_delete(&emitter_); }

  std::string document(const rapidjson::Value& json) {
    emit(::yaml_stream_start_event_initialize(&event_, YAML_UTF8_ENCODING));
    emit(::yaml_document_start_event_initialize(&event_, nullptr, nullptr, nullptr, 1));
    write(json);
    emit(::yaml_document_end_event_initialize(&event_, 1));
    emit(::yaml_stream_end_event_initialize(&event_));
    return std::move(text_);
  }

 private:
  void emit(int isInitialized) {
    if (!isInitialized) throw std::bad_alloc();
    if (!::yaml_emitter_emit(&emitter_, &event_))
      throw std::runtime_error(std::string("cannot write YAML: ") + emitter_.problem);
  }

  int scalar(std::string_view text, yaml_scalar_style_t style, const char* tag = nullptr) {
    return ::yaml_scalar_event_initialize(
        &event_, nullptr, reinterpret_cast<const yaml_char_t*>(tag),
        reinterpret_cast<const yaml_char_t*>(text.data()), static_cast<int>(text.size()),
        tag == nullptr, tag == nullptr, style);
  }

  // libyaml does not take bytes that are not UTF-8.
  void writeString(std::string_view text) {
    const bool isPlain = readsAsString(text) && !text.contains('\n');
    emit(scalar(text, isPlain ? YAML_PLAIN_SCALAR_STYLE : YAML_DOUBLE_QUOTED_SCALAR_STYLE) ||
         scalar(toBase64(text), YAML_DOUBLE_QUOTED_SCALAR_STYLE, "tag:yaml.org,2002:binary"));
  }

  void write(const rapidjson::Value& json) {
    if (json.IsObject()) {
      emit(::yaml_mapping_start_event_initialize(&event_, nullptr, nullptr, 1,
                                                 YAML_BLOCK_MAPPING_STYLE));
      for (const auto& each : json.GetObject()) {
        write(each.name);
        write(each.value);
      }
      emit(::yaml_mapping_end_event_initialize(&event_));
    } else if (json.IsArray()) {
      emit(::yaml_sequence_start_event_initialize(&event_, nullptr, nullptr, 1,
                                                  YAML_BLOCK_SEQUENCE_STYLE));
      for (const rapidjson::Value& each : json.GetArray()) write(each);
      emit(::yaml_sequence_end_event_initialize(&event_));
    } else if (json.IsString()) {
      writeString(asText(json));
    } else {
      // JSON's notation for the other values is also YAML's.
      emit(scalar(JsonWriter().value(json).text(), YAML_PLAIN_SCALAR_STYLE));
    }
  }

  yaml_emitter_t emitter_{};
  yaml_event_t event_{};
  std::string text_;
};

}  // namespace

std::string toYaml(const rapidjson::Value& json) {
  return YamlEmitter().document(json);
}

}  // namespace base
