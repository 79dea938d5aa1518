// What relative bind mounts become, and what a deploy would do to their data.

#include "workloads/apps/model/mounted_paths.h"

#include <criterion/criterion.h>

#include "labels/text.h"
#include "workloads/apps/model/data_changes.h"
#include "workloads/apps/model/mapping.h"

namespace {

struct BindProject {
  // The mounts of each service, in Compose's short form.
  std::map<std::string, std::vector<std::string>> services;
  docker::Files files = {};
  bool hasSubpaths = true;
  std::set<std::string> separate = {};

  apps::MappedProject map() const {
    apps::JsonEdit model;
    for (const auto& [name, mounts] : services) {
      model.setText("services." + name + ".image", "x");
      for (const std::string& each : mounts) {
        const std::vector<labels::Part> parts = labels::parts(each, ':');
        apps::JsonEdit volume;
        volume.setText("type", "bind").setText("source", parts[0].text);
        volume.setText("target", parts[1].text).setFlag("read_only", parts.size() > 2);
        model.append("services." + name + ".volumes", volume);
      }
    }
    docker::ComposeProject project{files, {"app/compose.yaml"}};
    project.files["app/compose.yaml"] = "";
    apps::MountedPaths paths = apps::findMountedPaths("st", model.json(), "app");
    for (auto& each : paths.byPosition)
      each.second.files = apps::withChangedFiles(
          {}, {}, apps::filesAt(files, docker::resolvePath("app", each.second.name)),
          [](auto&&...) {});
    apps::layOut(paths, separate, [this](const std::string&) { return hasSubpaths; });
    return apps::mapProject("st", model.json(), project, paths);
  }

  // Returns "TARGET=TYPE" or "TARGET=VOLUME[/SUBPATH]" for each mount.
  std::string mountsOf(const std::string& service) const {
    const apps::JsonEdit spec(map().specs.services.at("st_" + service));
    std::string text;
    for (const apps::Json& each : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"])) {
      const bool isVolume = base::text(each, "Type") == "volume";
      text.append(text.empty() ? "" : " ").append(base::text(each, "Target")).append("=");
      text += docker::childPath(base::text(each, isVolume ? "Source" : "Type"),
                                apps::plainText(apps::at(each, "VolumeOptions.Subpath")));
    }
    return text;
  }
};

}  // namespace

Test(mounted_paths, one_writer_makes_a_directory_data_whatever_it_holds) {
  for (const docker::Files& files : {docker::Files(), docker::Files{{"app/d/.gitignore", "*"}}}) {
    const BindProject project{{{"a", {"./d:/d"}}, {"b", {"../app/d/:/r:ro"}}}, files};
    cr_expect(project.mountsOf("a") == "/d=st_dir-d" && project.mountsOf("b") == "/r=st_dir-d");
  }
  cr_expect((BindProject{{{"a", {"./d:/d:ro"}}}, {{"app/d/x", "x"}}}).mountsOf("a") ==
            "/d=content");
  cr_expect((BindProject{{{"a", {"./d:/d:ro"}}}}).mountsOf("a") == "/d=st_dir-d");
}

// The release's own name for this path is in test/golden/releases.
Test(mounted_paths, volumes_keep_the_names_of_the_previous_release) {
  cr_expect((BindProject{{{"a", {"./var/themes:/t"}}}}).mountsOf("a") == "/t=st_dir-themes-c0d614");
}

Test(mounted_paths, nested_paths_are_shared_with_and_without_subpaths) {
  BindProject project{{{"a", {"./var:/v"}}, {"b", {"./var/themes:/t:ro"}}}};
  cr_expect(project.mountsOf("a") == "/v=st_dir-var");
  cr_expect(project.mountsOf("b") == "/t=st_dir-var/themes");
  const std::string nested = "/v=st_dir-var /v/themes=st_dir-themes-c0d614";
  project.separate = {"st_dir-themes-c0d614"};
  cr_expect(project.mountsOf("a") == nested);
  project.separate.clear();
  project.hasSubpaths = false;
  cr_expect(project.mountsOf("a") == nested && project.mountsOf("b") == "/t=st_dir-themes-c0d614");
}

Test(mounted_paths, content_shows_the_data_in_it_and_has_its_mount_point) {
  const BindProject project{{{"a", {"./var:/v:ro"}}, {"b", {"./var/themes:/t"}}},
                            {{"app/var/page", "x"}}};
  cr_expect(project.mountsOf("a") == "/v=content /v/themes=st_dir-themes-c0d614");
  const docker::Objects trees = project.map().trees;
  cr_expect(std::ranges::any_of(trees, [](const auto& each) {
    const docker::FileTree tree = docker::decodeTree(each.second).value();
    return tree.contains("page") && tree.contains("themes");
  }));
}

Test(mounted_paths, keys_and_env_files_are_never_configs) {
  BindProject project{{{"a", {"./k:/k", "./.env:/settings", "./d:/d:ro", "./plain:/plain"}}},
                      {{"app/k", "-----BEGIN PRIVATE KEY-----"},
                       {"app/.env", "A=1"},
                       {"app/d/.env", "B=2"},
                       {"app/plain", "x"}}};
  cr_expect(project.map().specs.secrets.size() == 2 && project.map().specs.configs.size() == 1);
}

Test(mounted_paths, edited_files_keep_the_modes_and_links_of_the_listing) {
  const auto ignore = [](auto&&...) {};
  const docker::Files before{{"run", "1"}, {"link", "1"}, {"gone", "1"}};
  docker::FileTree tree = apps::withChangedFiles({}, {}, before, ignore);
  tree["run"].mode = 0750;
  tree["link"] = {.kind = docker::TreeEntry::Kind::link, .target = "run"};
  tree = apps::withChangedFiles(tree, before, {{"run", "22"}, {"link", "1"}}, ignore);
  cr_expect(tree.size() == 3 && tree["run"].mode == 0750 && tree["run"].size == 2);
  cr_expect(tree["link"].target == "run");
  cr_expect(apps::withChangedFiles(tree, before, {}, ignore).empty());
}

Test(data_changes, finds_what_an_edit_detaches_or_hides) {
  using Lost = std::vector<apps::LostPath>;
  const auto lost = [](BindProject after) {
    after.files = {{"app/f", "x"}};
    const BindProject before{{{"a", {"./d:/d"}}, {"b", {"./d:/d:ro"}}}};
    return apps::lostPaths("st", before.map().specs, after.map().specs);
  };
  cr_expect(lost({{{"renamed", {"./d:/moved"}}}}).empty());
  cr_expect(lost({{{"a", {"./d:/d", "./d/sub:/d/sub"}}}}).empty());
  cr_expect(lost({{{"a", {"./e:/d"}}, {"b", {"./d:/d"}}}}) ==
            (Lost{{"st_dir-d", "", "st_a", "/d"}}));
  cr_expect(lost({{{"a", {"./d:/d", "./f:/d/x/f"}}}}) ==
            (Lost{{"st_dir-d", "x/f", "st_a", "/d/x/f", true}}));
  cr_expect(lost({{{"a", {}}}}).size() == 2);
}
