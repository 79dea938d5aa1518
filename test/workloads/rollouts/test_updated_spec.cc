#include "workloads/rollouts/updated_spec.h"

#include <criterion/criterion.h>

#include "docker/requested_labels.h"
#include "workloads/apps/model/json_edit.h"

Test(updated_spec, only_what_the_old_image_contributed_is_left_out) {
  const char* image = R"({"Config":{"Entrypoint":["e"],"Cmd":["c"],"User":"u","Env":["V=1"],
      "Labels":{"version":"1"},"ExposedPorts":{"80/tcp":{}},
      "Healthcheck":{"Interval":1,"Test":["CMD","t"]}}})";
  const char* cases[][3] = {
      {R"({"Entrypoint":["e"],"Cmd":["c"]})", "Cmd", ""},
      {R"({"Entrypoint":["own"],"Cmd":["c"]})", "Cmd", R"(["c"])"},
      {R"({"Healthcheck":{"Test":["CMD","t"],"Interval":1}})", "Healthcheck", ""},
      {R"({"Healthcheck":{"Test":["CMD","t"],"Interval":2}})", "Healthcheck", R"({"Interval":2})"},
      {R"({"User":"u"})", "User", ""},
      {R"({"User":"own"})", "User", "own"},
      {R"({"Env":["OWN=1","V=1"]})", "Env", R"(["OWN=1"])"},
      {R"({"Labels":{"version":"1"}})", "Labels", R"({"com.docker.compose.image":"new"})"},
      {R"({"ExposedPorts":{"80/tcp":{},"81/tcp":{}}})", "ExposedPorts", R"({"81/tcp":{}})"},
      {R"({"ExposedPorts":{"80/tcp":{}},"HostConfig":{"PortBindings":{"80/tcp":[]}}})",
       "ExposedPorts", R"({"80/tcp":{}})"}};
  for (const auto& [spec, path, expected] : cases) {
    const apps::JsonEdit updated(rollouts::updatedSpec(spec, "{}", image, "new").value());
    cr_expect_eq(apps::plainText(updated[path]), expected, "%s", spec);
  }
}

Test(updated_spec, anonymous_volumes_are_passed_on_but_not_to_a_second_writer) {
  const char* container = R"({"Mounts":[{"Type":"volume","Name":"n","Destination":"/n","RW":true},
      {"Type":"volume","Name":"0f","Destination":"/a","RW":true}]})";
  const apps::JsonEdit updated(
      rollouts::updatedSpec(R"({"HostConfig":{"Binds":["n:/n"]}})", container, "{}", "").value());
  cr_expect_eq(apps::plainText(updated["HostConfig.Mounts"]),
               R"([{"Type":"volume","Source":"0f","Target":"/a","ReadOnly":false}])");
  const char* overlapping = R"({"Labels":{"com.docker.compose.container-number":"1",
      "io.drover.update.order":"start-first"}})";
  cr_expect(!rollouts::updatedSpec(overlapping, container, "{}", "").ok());
}

Test(updated_spec, a_requested_label_stays_although_the_image_has_it_too) {
  docker::CreateRequest request(R"({"Labels":{"role":"api"}})");
  docker::markRequestedLabels(request);
  request.setLabel("version", "1");
  const apps::JsonEdit updated(
      rollouts::updatedSpec(docker::withSpecMark(request.body()),
                            R"({"Config":)" + request.body() + "}",
                            R"({"Config":{"Labels":{"role":"api","version":"1"}}})", "new")
          .value());
  const apps::Labels kept = apps::textMembers(updated["Labels"]);
  cr_expect(kept.contains("role") && !kept.contains("version"));
}

Test(updated_spec, an_edit_keeps_anonymous_volumes_but_not_those_that_it_removes) {
  const char* container = R"({"Mounts":[{"Type":"volume","Name":"n","Destination":"/n","RW":true},
      {"Type":"volume","Name":"0f","Destination":"/a","RW":true}]})";
  const char* kept = R"([{"Type":"volume","Source":"0f","Target":"/a","ReadOnly":false}])";
  const char* cases[][2] = {{"{}", kept},
                            {R"({"HostConfig":{"Binds":null}})", kept},
                            {R"({"HostConfig":{"Binds":["other:/a/"]}})", ""}};
  for (const auto& [changes, expected] : cases) {
    const apps::JsonEdit edited(rollouts::editedSpec(
        R"({"HostConfig":{"Binds":["n:/n"]}})", container, "{}", base::parseJson(changes), {}));
    cr_expect_eq(apps::plainText(edited["HostConfig.Mounts"]), expected, "%s", changes);
  }
}

Test(updated_spec, an_edit_keeps_what_it_sets_although_the_old_image_has_it) {
  const char* image = R"({"Config":{"Entrypoint":["e"],"User":"u","Env":["A=1","B=2","C=3"]}})";
  const apps::JsonEdit edited(
      rollouts::editedSpec(R"({"User":"u","Env":["OWN=1","A=1","B=2","C=3"]})", "{}", image,
                           base::parseJson(R"({"User":"u"})"),
                           {{"A", "1"}, {"B", std::nullopt}, {"OWN", std::nullopt}}));
  cr_expect_eq(apps::plainText(edited["Env"]), R"(["A=1"])");
  cr_expect_eq(apps::plainText(edited["User"]), "u");
  cr_expect_eq(apps::plainText(edited["Entrypoint"]), R"([""])");
}

Test(updated_spec, another_network_mode_replaces_the_network) {
  const apps::JsonEdit edited(rollouts::editedSpec(
      R"({"HostConfig":{"NetworkMode":"a"},"NetworkingConfig":{"EndpointsConfig":{"a":{},"c":{}}}})",
      "{}", "{}", base::parseJson(R"({"HostConfig":{"NetworkMode":"b"}})"), {}));
  cr_expect_eq(apps::plainText(edited["NetworkingConfig.EndpointsConfig"]), R"({"c":{}})");
}

Test(updated_spec, a_second_edit_keeps_the_anonymous_volume_that_the_first_has_named) {
  const std::string name(64, 'f');
  const apps::JsonEdit edited(rollouts::editedSpec(
      R"({"HostConfig":{"Mounts":[{"Type":"volume","Target":"/a","Source":")" + name + R"("}]}})",
      R"({"Mounts":[{"Type":"volume","Destination":"/a","Name":")" + name + R"("}]})", "{}",
      base::parseJson(R"({"HostConfig":{"Mounts":[]}})"), {}));
  cr_expect(edited.text().contains(name));
}
