#pragma once

// The formats of catalogs and of their templates. Pure. The functions of a format throw
// base::ApiError with status 400 and the precise reason, which never contains an answer.

#include <string>
#include <string_view>
#include <vector>

#include "docker/compose_project.h"
#include "workloads/apps/templates/question.h"

namespace templates {

// What the files of one version declare.
struct Definition {
  std::string version;
  std::string upgradeFrom = {};  // a range of versions; empty allows all
  std::vector<Question> questions = {};
};

// A stack keeps the files of its version and the format's name, so both must stay readable.
struct Format {
  std::string_view name;
  Definition (*define)(const docker::Files& files);
  // `answers` has a valid answer to every question. Equal arguments give an equal result.
  docker::ComposeProject (*render)(const docker::Files& files, const Answers& answers,
                                   std::string_view stack);
};

extern const Format nativeFormat, rancherFormat, dokployFormat, portainerFormat;
// Throws if there is none.
const Format& formatNamed(std::string_view name);

struct Version {
  const Format* format = nullptr;
  docker::Files files = {};
  std::string error = {};   // why it cannot be installed, if that is known without define()
  std::string folder = {};  // stands for the version if that cannot be read
};

// A template as its catalog has it.
struct Template {
  std::string name;  // unique in the catalog; it has only letters, digits and "_.-"
  std::string title = {}, description = {}, category = {}, readme = {};
  std::string icon = {};               // the path of an image in the catalog's files
  std::vector<Version> versions = {};  // the latest first
  std::string error = {};              // why it cannot be read
};

// Each returns the templates of a catalog, or none if its files have another layout. A broken
// template is returned with its error.
std::vector<Template> readTemplateFolders(const docker::Files& catalog);  // ours and Rancher's
std::vector<Template> readDokployCatalog(const docker::Files& catalog);
std::vector<Template> readPortainerCatalog(const docker::Files& catalog);

}  // namespace templates
