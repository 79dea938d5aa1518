#include "workloads/apps/model/container_difference.h"

#include <criterion/criterion.h>

#include "workloads/apps/model/json_edit.h"

Test(container_difference, a_missing_env_file_is_noticed) {
  const std::string service = R"({"EndpointSpec":{"Ports":[{"PublishedPort":81,"TargetPort":80}]},
      "Labels":{"com.docker.stack.image":"app:latest"},"TaskTemplate":
      {"ContainerSpec":{"Image":"app:latest@sha256:0","Args":["run"],"Env":["A=1"],
       "Labels":{"traefik.x":"a","io.drover.publish.allow":"all"},
       "User":"1","Command":["env"],"Mounts":[{"Source":"/srv","Target":"/d"}]}}})";
  const std::string container = R"({"Image":"app","Cmd":["run"],"Env":["A=1","PATH=/bin"],
      "User":"1","Entrypoint":["env"],"Labels":{"traefik.x":"a"},
      "HostConfig":{"Binds":["/srv:/d:rw"],
      "PortBindings":{"80/tcp":[{"HostPort":"81"}]}}})";
  const char* cases[][3] = {
      {"Image", R"("app")", ""},
      {"Image", R"("app:2")", "the image app:latest instead of app:2"},
      {"Cmd", R"(["run","-p"])", "another command"},
      {"Entrypoint", R"(["env","A=1"])", "another entrypoint"},
      {"User", R"("0")", "another user"},
      {"HostConfig.PortBindings", R"({"80/tcp":[{"HostIp":"10.0.0.1","HostPort":"81"}]})",
       "no published port 81 on 10.0.0.1"},
      {"Env", R"(["A=2"])", "another value of the variable A"},
      {"Env", R"(["A=1","TOKEN=x"])", "no variable TOKEN"},
      {"Env", R"(["A=1","http_proxy=x"])", ""},
      {"Labels", R"({"traefik.x":"b"})", "another value of the label traefik.x"},
      {"Labels", R"({"io.drover.publish.allow":"10.0.0.0/8"})",
       "another value of the label io.drover.publish.allow"},
      {"Labels", R"({"traefik.x":"a","io.drover.lb.a.allow":"::1"})",
       "no label io.drover.lb.a.allow"},
      {"Labels", R"({"traefik.x":"a","caddy.basicauth":"x"})", "no label caddy.basicauth"},
      {"Labels", R"({"traefik.x":"a","vendor":"x","com.docker.compose.version":"5"})", ""},
      {"Labels", "{}", "the additional label traefik.x"},
      {"HostConfig.PortBindings", "{}", "the additional published port 81"},
      {"HostConfig", R"({"NetworkMode":"host","Binds":["/srv:/d"],"PortBindings":
         {"80/tcp":[{"HostPort":"81"},{"HostPort":"82"}]}})",
       ""},
      {"HostConfig.Binds", R"(["/other:/d"])", "no mount of /other at /d"},
      {"HostConfig.PortBindings", R"({"80/tcp":[{"HostIp":"127.0.0.1","HostPort":"81"}]})",
       "no loopback port 81"}};
  for (const auto& [path, value, expected] : cases) {
    const std::string changed = apps::JsonEdit(container).set(path, base::parseJson(value)).text();
    cr_expect_eq(
        apps::differenceFromContainer(
            service, changed, R"({"Config":{"Env":["PATH=/bin"],"Labels":{"vendor":"x"}}})", {}),
        expected, "%s", value);
  }
}

Test(container_difference, what_the_file_lacks_has_to_be_the_images) {
  const std::string service = R"({"Labels":{"com.docker.stack.image":"app"}})";
  const std::string image = R"({"Config":{"Cmd":["run"],"Entrypoint":["init"],"User":"1"}})";
  const std::string container = R"({"Image":"app","Cmd":["run"],"Entrypoint":["init"],"User":"1"})";
  const char* cases[][3] = {{"User", R"("1")", ""},
                            {"User", R"("2")", "another user"},
                            {"Cmd", R"(["run","--auth"])", "another command"},
                            {"WorkingDir", R"("/")", ""},
                            {"WorkingDir", R"("/srv")", "another working directory"},
                            {"HostConfig.ReadonlyRootfs", "true", "another value of read_only"},
                            {"Entrypoint", R"(["sh"])", "another entrypoint"}};
  for (const auto& [path, value, expected] : cases) {
    const std::string changed = apps::JsonEdit(container).set(path, base::parseJson(value)).text();
    cr_expect_eq(apps::differenceFromContainer(service, changed, image, {}), expected, "%s", value);
  }
}

Test(container_difference, a_memory_limit_must_not_shrink) {
  const std::string service = R"({"Labels":{"com.docker.stack.image":"app"},
      "TaskTemplate":{"Resources":{"Limits":{"MemoryBytes":64}}}})";
  const char* cases[][2] = {
      {"64", ""}, {"32", ""}, {"128", "a lower memory limit"}, {"0", "a lower memory limit"}};
  for (const auto& [memory, expected] : cases) {
    const std::string container = apps::JsonEdit(R"({"Image":"app"})")
                                      .set("HostConfig.Memory", base::parseJson(memory))
                                      .text();
    cr_expect_eq(apps::differenceFromContainer(service, container, "{}", {}), expected, "%s",
                 memory);
  }
}
