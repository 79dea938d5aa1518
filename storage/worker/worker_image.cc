#include "storage/worker/worker_image.h"

#include <sys/stat.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <vector>

#include "base/carried_program.h"
#include "base/command.h"
#include "base/digest.h"
#include "base/system_ca.h"
#include "base/tar.h"
#include "docker/internal_objects.h"

// See contrib/cmake/volume_program.cmake.
extern "C" const char droverVolumeProgram[], droverVolumeProgramEnd[];

namespace storage {
namespace {

std::string_view volumeProgram() {
  return {droverVolumeProgram, droverVolumeProgramEnd};
}

std::vector<std::string> programsInPath(const std::string& name) {
  const char* path = std::getenv("PATH");
  std::istringstream directories(path ? path : "/usr/bin");
  std::vector<std::string> found;
  for (std::string each; std::getline(directories, each, ':');) {
    if (::access(each.append("/").append(name).c_str(), X_OK) == 0) found.push_back(each);
  }
  return found;
}

// Earlier versions fill in sparse files and damage some link targets.
bool isRecentRestic(const std::string& program) {
  if (::access(program.c_str(), X_OK) != 0) return false;
  std::istringstream output(base::runCommand({program, "version"}).out);
  std::string name;
  std::array<int, 3> version{};
  char dot = 0;
  output >> name >> version[0] >> dot >> version[1] >> dot >> version[2];
  return name == "restic" && version >= std::array{0, 17, 1};
}

void addProgram(ImageFiles& files, const std::string& name, const std::string& program) {
  files.paths[name] = program;
  std::istringstream output(base::runCommand({"ldd", program}).out);
  for (std::string word; output >> word;) {
    if (word.starts_with('/')) files.paths[word] = word;
  }
}

}  // namespace

std::optional<std::string> findRestic(const std::string& setting) {
  std::vector<std::string> candidates = programsInPath("restic");
  if (auto carried = base::carriedProgram("restic"))
    candidates.insert(candidates.begin(), *carried);
  if (!setting.empty()) candidates = {setting};
  for (const std::string& each : candidates) {
    if (isRecentRestic(each)) return each;
  }
  return std::nullopt;
}

ImageFiles findImageFiles(const std::string& restic) {
  const std::optional<std::string> found = findRestic(restic);
  if (!found)
    throw std::runtime_error(
        "storage needs restic 0.17.1 or later; install it, or name it in the setting "
        "storage_restic");
  ImageFiles files;
  addProgram(files, "/restic", *found);
  if (const std::vector<std::string> ssh = programsInPath("ssh"); !ssh.empty())
    addProgram(files, "/usr/bin/ssh", ssh.front());
  for (const std::string& each : programsInPath("tar")) {
    if (!files.paths.contains(tarPath) &&
        base::runCommand({each, "--version"}).out.contains("GNU tar"))
      addProgram(files, tarPath, each);
  }
  if (const char* authorities = base::systemCaFile(); std::filesystem::exists(authorities))
    files.paths["/etc/ssl/certs/ca-certificates.crt"] = authorities;
  // Without its cache, the loader finds no library in a directory such as /usr/local/lib.
  if (const char* cache = "/etc/ld.so.cache"; std::filesystem::exists(cache))
    files.paths[cache] = cache;
  std::ostringstream versions;
  versions << base::sha256(volumeProgram());
  for (const auto& [name, path] : files.paths) {
    struct stat status {};
    ::stat(path.c_str(), &status);
    versions << name << " " << status.st_size << " " << status.st_mtime << "\n";
  }
  files.name =
      std::string(docker::internalPrefix) + "worker:" + base::sha256(versions.str()).substr(0, 12);
  return files;
}

std::string imageArchive(const ImageFiles& files) {
  std::string archive;
  base::appendTarEntry(archive, "data", "", base::TarHeader::directory);
  base::appendTarEntry(archive, "drover-volume", volumeProgram());
  base::appendTarEntry(archive, "etc/passwd", "root:x:0:0::/tmp:/drover-volume\n");  // ssh needs it
  for (const auto& [name, path] : files.paths) {
    std::string content(std::filesystem::file_size(path), '\0');
    if (!std::ifstream(path, std::ios::binary)
             .read(content.data(), static_cast<std::streamsize>(content.size())))
      throw std::runtime_error("cannot read " + path);
    base::appendTarEntry(archive, name.substr(1), content);
  }
  base::appendTarEnd(archive);
  return archive;
}

}  // namespace storage
