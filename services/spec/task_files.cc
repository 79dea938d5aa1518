#include "services/spec/task_files.h"

#include <charconv>

#include "base/json.h"

namespace services {
namespace {

constexpr size_t maxFiles = 1024;

uint32_t idIn(const rapidjson::Value& file, const char* name) {
  std::string_view text = base::text(file, name);
  uint32_t id = 0;
  std::from_chars(text.data(), text.data() + text.size(), id);
  return id;
}

}  // namespace

std::vector<TaskFile> filesOf(const rapidjson::Value& container) {
  std::vector<TaskFile> files;
  struct Kind {
    const char *list, *id, *kind, *directory;
  };
  for (const Kind& kind : {Kind{"Secrets", "SecretID", "secret", "/run/secrets/"},
                           Kind{"Configs", "ConfigID", "config", "/"}}) {
    const rapidjson::Value* all = base::member(container, kind.list);
    if (!all || !all->IsArray()) continue;
    for (const rapidjson::Value& each : all->GetArray()) {
      const rapidjson::Value* file = base::member(each, "File");
      if (!file || !file->IsObject() || files.size() == maxFiles) continue;
      std::string name(base::text(*file, "Name"));
      TaskFile made;
      made.kind = kind.kind;
      made.object = base::text(each, kind.id);
      made.target = name.starts_with('/') ? name : kind.directory + name;
      made.owner = idIn(*file, "UID");
      made.group = idIn(*file, "GID");
      made.mode = static_cast<uint32_t>(base::number(*file, "Mode") & 07777);
      made.number = files.size();
      files.push_back(std::move(made));
    }
  }
  return files;
}

std::string pathOf(const std::string& task, const TaskFile& file) {
  return taskDirectories + task + "/" + std::to_string(file.number);
}

}  // namespace services
