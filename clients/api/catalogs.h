#pragma once

// Catalogs and their templates, and the Git repositories of catalogs and stacks.

#include "clients/api/common.h"

namespace api {

struct GitLocation {
  Text url, ref, directory, secret, ca, hostKey;
  void fields(Fields& f) {
    f("URL", url)("Ref", ref)("Dir", directory)("Secret", secret, "The name of a secret.");
    f("CA", ca)("HostKey", hostKey);
  }
};

struct GitRemote : GitLocation {
  std::optional<bool> isRestricted;
  Text commit, error;
  void fields(Fields& f) {
    GitLocation::fields(f);
    f("Restricted", isRestricted, "A non-admin has added it.")("Commit", commit)("Error", error);
  }
};

struct Catalog : GitRemote {
  Text name, refreshedAt;
  bool isBuiltIn = false;
  std::optional<uint64_t> templates, broken;
  void fields(Fields& f) {
    GitRemote::fields(f("Name", name)("Builtin", isBuiltIn));
    f("RefreshedAt", refreshedAt)("Templates", templates, "Not in lists.");
    f("Broken", broken, "Not in lists.");
  }
};

struct NewCatalog : GitLocation {
  Text name;
  void fields(Fields& f) { GitLocation::fields(f("Name", name)); }
};

struct TemplateSummary {
  Text catalog, name, title, description, category, version, format;
  bool hasIcon = false;
  Text error;
  void fields(Fields& f) {
    f("Catalog", catalog)("Name", name)("Title", title)("Description", description);
    f("Category", category)("Version", version)("Format", format)("HasIcon", hasIcon);
    f("Error", error);
  }
};

struct TemplateList {
  std::vector<TemplateSummary> templates;
  Texts warnings;
  void fields(Fields& f) { f("Templates", templates)("Warnings", warnings); }
};

struct Question {
  Text variable, type, label, description, fallback, pattern, profile;
  bool isRequired = false, isGenerated = false;
  Texts options;
  std::optional<int64_t> min, max;
  void fields(Fields& f) {
    f("Variable", variable)("Type", type);
    f.oneOf("string int boolean enum password multiline service certificate hostname");
    f("Label", label)("Description", description)("Default", fallback)("Required", isRequired);
    f("Options", options)("Min", min)("Max", max)("Pattern", pattern)("Profile", profile);
    f("Generated", isGenerated, "The server generates the answer if there is none.");
  }
};

struct Template : TemplateSummary {
  Text readme, upgradeFrom;
  Texts versions;
  std::vector<Question> questions;
  void fields(Fields& f) {
    TemplateSummary::fields(f);
    f("Readme", readme)("Versions", versions)("UpgradeFrom", upgradeFrom)("Questions", questions);
  }
};

struct TemplateIcon {
  Text icon;
  void fields(Fields& f) { f("Icon", icon, "A `data:` URL."); }
};

struct CatalogFiles {
  std::optional<TextMap> files;
  TextMap binaryFiles;
  void fields(Fields& f) { f("Files", files).required()("BinaryFiles", binaryFiles, "In base64."); }
};

struct CheckedTemplate {
  Text name, version, error;
  void fields(Fields& f) { f("Name", name)("Version", version)("Error", error); }
};

struct LintReport {
  std::vector<CheckedTemplate> templates;
  Texts warnings;
  void fields(Fields& f) { f("Templates", templates)("Warnings", warnings); }
};

}  // namespace api
