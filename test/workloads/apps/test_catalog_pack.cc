// The file in which a node keeps a catalog, and the responses that are read from it.

#include "workloads/apps/catalog_pack.h"

#include <criterion/criterion.h>
#include <unistd.h>

#include "base/api_error.h"
#include "base/json.h"
#include "base/private_file.h"
#include "workloads/apps/catalog_views.h"

namespace {

std::string samplePackContent(const std::string& data = std::string("\0\xFF\n", 3)) {
  return apps::CatalogPack::build(
      {{"templates/broken/config.yml", "["},
       {"templates/web/config.yml", "{name: Web Server, category: Sites}"},
       {"templates/web/icon.png", "png"},
       {"templates/web/1/compose.yaml", "x-drover: {version: 1, questions: [{variable: A}]}"},
       {"templates/web/2/compose.yaml", "x-drover: {version: 2}"},
       {"templates/web/2/data", data}});
}

}  // namespace

Test(catalog_pack, outlives_its_file_and_rejects_an_incomplete_one) {
  const std::string path = "/tmp/drover-pack-" + std::to_string(::getpid());
  const std::string content = samplePackContent();
  base::writePrivateFile(path, content.substr(0, content.size() - 1));
  cr_expect(!apps::CatalogPack::open(path));
  base::writePrivateFile(path, content);
  const apps::CatalogPack::Shared pack = apps::CatalogPack::open(path);
  ::unlink(path.c_str());
  cr_assert(pack && !apps::CatalogPack::open(path));

  const apps::CatalogPack::Summary& web = *pack->find("web");
  cr_expect(web.version == "2" && pack->icon(web) == "data:image/png;base64,cG5n");
  cr_expect(pack->files(pack->details(web).versions[0]).at("data") == std::string("\0\xFF\n", 3));
  cr_expect(web.digest != apps::CatalogPack::inMemory(samplePackContent("x"))->find("web")->digest);
}

Test(catalog_pack, responses_search_and_select_versions) {
  const apps::NamedPack source{"c", apps::CatalogPack::inMemory(samplePackContent())};
  const auto count = [&source](const char* search) {
    return apps::findTemplates({source}, search, {}).templates.size();
  };
  cr_expect(count("") == 2 && count("SITES  server") == 1 && count("server broken") == 0);

  const api::Template first = apps::shownTemplate(source, "web", "1");
  cr_expect(first.version == "1" && first.questions.size() == 1);
  cr_expect(!apps::shownTemplate(source, "broken", "").error.empty());
  cr_expect_throw(apps::shownTemplate(source, "web", "3"), base::ApiError);
  cr_expect_throw(apps::shownTemplate(source, "none", ""), base::ApiError);
}
