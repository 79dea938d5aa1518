// Which two workloads would damage each other's data.

#include "workloads/apps/model/writers.h"

#include <criterion/criterion.h>

namespace {

using WriterRisk = apps::Overlap::Risk;
using WriterSources = std::map<std::string, bool>;

apps::Writer stackWriter(const char* service, const char* image, WriterSources sources) {
  return {apps::Writer::Kind::stack, "Shop", service, image, std::move(sources)};
}

apps::Writer composeWriter(const char* project, const char* service, const char* image,
                           WriterSources sources) {
  return {apps::Writer::Kind::compose, project, service, image, std::move(sources)};
}

std::optional<WriterRisk> riskBetween(const apps::Writer& service, const apps::Writer& other) {
  const std::optional<apps::Overlap> overlap = apps::overlapOf(service, other);
  return overlap ? std::optional(overlap->risk) : std::nullopt;
}

}  // namespace

Test(writers, a_request_writes_to_a_source_unless_all_its_mounts_are_read_only) {
  const apps::Writer writer = apps::writerOfRequest(docker::CreateRequest(
      R"({"Image":"registry:5000/library/postgres:17@sha256:0","Labels":{)"
      R"("com.docker.compose.service":"db","com.docker.compose.project":"shop",)"
      R"("com.docker.compose.config-hash":"0"},"HostConfig":{"Binds":["a:/a","b:/b:z,ro","c:/ro",)"
      R"("d:/d:ro","d:/e:rw","/f/./g/:/var/lib/mysql/","ro","/run/docker.sock:/s",":","x:"],)"
      R"("Mounts":[{"Source":"g","ReadOnly":true},{"Source":"h","Target":"/data/db"},7]}})"));
  const WriterSources expected = {{"/f/g", true}, {"a", false}, {"c", false},
                                  {"d", false},   {"h", true},  {"x", false}};
  cr_expect(writer.sources == expected);
  cr_expect(writer.kind == apps::Writer::Kind::compose);
  cr_expect_eq(writer.project + " " + writer.service + " " + writer.image, "shop db postgres");
}

Test(writers, a_volume_with_a_device_stands_for_that_directory) {
  const apps::Writer writer = apps::writerOfService(
      R"({"Name":"shop_db","Labels":{"com.docker.stack.namespace":"shop"},"TaskTemplate":{)"
      R"("ContainerSpec":{"Mounts":[{"Source":"shop_data","Target":"/var/lib/postgresql/data",)"
      R"("VolumeOptions":{"DriverConfig":{"Options":{"o":"bind","device":"/srv/pg/"}}}}]}}})");
  cr_expect((writer.sources == WriterSources{{"/srv/pg", true}, {"shop_data", true}}));
  cr_expect_eq(writer.service, "db");
}

Test(writers, a_task_of_an_image_that_compose_built_belongs_to_its_stack) {
  catalog::ContainerFacts facts;
  facts.labels = {{"com.docker.compose.project", "built"},
                  {"com.docker.stack.namespace", "shop"},
                  {"com.docker.swarm.service.name", "shop_app"},
                  {"com.docker.swarm.task.id", "1"}};
  const apps::Writer writer = apps::writerOfContainer(
      facts, R"({"Mounts":[{"Type":"volume","Name":"a","Source":"/var/lib/docker/a","RW":true},)"
             R"({"Type":"bind","Source":"/b","RW":false},{"Type":"tmpfs","RW":true}]})");
  cr_expect(writer.kind == apps::Writer::Kind::stack && writer.service == "app");
  cr_expect((writer.sources == WriterSources{{"a", false}}));
}

Test(writers, the_risk_follows_from_the_project_the_service_and_the_image) {
  struct Case {
    const char *project, *service, *image, *source;
    bool isDatabase;
    std::optional<WriterRisk> risk;
  };
  const Case cases[] = {
      {"shop", "backup", "restic", "data", false, WriterRisk::certain},
      {"shop", "db", "other", "/srv/data", false, WriterRisk::certain},
      {"shop", "backup", "restic", "/srv/data", false, WriterRisk::possible},
      {"shop", "db", "postgres", "/etc/localtime", false, WriterRisk::possible},
      {"old", "db", "pgvector", "/srv/data", true, WriterRisk::certain},
      {"old", "postgres", "postgres", "data", true, WriterRisk::certain},
      {"old", "db", "postgres", "/srv/data", false, WriterRisk::likely},
      {"old", "db", "postgres", "data", false, WriterRisk::likely},
      {"old", "backup", "pgbackrest", "/srv/data", true, WriterRisk::possible},
      {"old", "db", "other", "data", false, WriterRisk::possible},
      {"old", "db", "other", "/srv/data", false, std::nullopt},
      {"old", "db", "postgres", "/var/log/app", false, std::nullopt},
  };
  for (const Case& each : cases) {
    const WriterSources sources = {{each.source, each.isDatabase}};
    cr_expect(
        riskBetween(stackWriter("db", "postgres", sources),
                    composeWriter(each.project, each.service, each.image, sources)) == each.risk,
        "%s %s %s %s", each.project, each.service, each.image, each.source);
  }
}

Test(writers, the_copy_of_a_relative_bind_mount_conflicts_with_its_own_project_only) {
  const apps::Writer service = stackWriter("app", "app", {{"Shop_dir-data", false}});
  const WriterSources original = {{"/srv/shop/data", false}};
  cr_expect(riskBetween(service, composeWriter("shop", "app", "app", original)) ==
            WriterRisk::certain);
  cr_expect_not(riskBetween(service, composeWriter("staging", "app", "app", original)));
  cr_expect_not(
      riskBetween(service, composeWriter("shop", "app", "app", {{"/etc/timezone", false}})));
}

Test(writers, other_instances_of_an_image_may_share_a_directory) {
  apps::Writer service = stackWriter("db", "postgres", {{"/backups", false}, {"own", true}});
  apps::Writer other = composeWriter("blog", "db", "postgres", {{"/backups", false}});
  cr_expect_not(riskBetween(service, other));
  service.sources = other.sources = {{"/srv/pg", true}};
  service.node = {"one"};
  other.node = {"id", "two"};
  cr_expect_not(riskBetween(service, other));
  other.node = {"id", "one"};
  cr_expect(riskBetween(service, other) == WriterRisk::certain);
}
