#include "workloads/services/spec/task_files.h"

#include <charconv>

#include "base/json.h"
#include "labels/text.h"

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

MountedTrees treesOf(const rapidjson::Value& container) {
  MountedTrees trees;
  const std::span<const rapidjson::Value> mounts = base::elements(container, "Mounts");
  for (const rapidjson::Value& mount : mounts) {
    const std::string_view source = base::text(mount, "Source");
    if (base::text(mount, "Type") == contentMountType)
      trees.content.emplace_back(source.substr(source.rfind('@') + 1));
  }
  const std::string_view label = base::text(base::child(container, "Labels"), volumeTreesLabel);
  for (const labels::Part& each : labels::parts(label)) {
    const size_t equals = each.text.find('=');
    DataVolume volume{std::string(each.text.substr(0, equals)),
                      std::string(each.text.substr(equals + 1))};
    for (const rapidjson::Value& mount : mounts) {
      if (base::text(mount, "Type") != "volume" || base::text(mount, "Source") != volume.name)
        continue;
      volume.mounted.emplace_back(base::text(base::child(mount, "VolumeOptions"), "Subpath"));
      if (!base::isTrue(mount, "ReadOnly")) volume.writable.push_back(volume.mounted.back());
    }
    if (!volume.mounted.empty() && trees.data.size() < maxFiles)
      trees.data.push_back(std::move(volume));
  }
  return trees;
}

std::string contentPathOf(const std::string& task, size_t number) {
  return taskDirectories + task + "/content-" + std::to_string(number);
}

}  // namespace services
