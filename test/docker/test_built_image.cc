#include "docker/built_image.h"

#include <criterion/criterion.h>

Test(built_image, any_service_gives_a_valid_repository) {
  const char* cases[][2] = {{"web", "drover.invalid/shop/web:1"},
                            {"_My._Web-", "drover.invalid/shop/my-web:1"},
                            {"..", "drover.invalid/shop/service:1"}};
  for (const auto& [service, name] : cases) {
    cr_expect_eq(docker::builtImageName("Shop", service, "1"), name);
    cr_expect(docker::isBuiltImage(name));
  }
  cr_expect(!docker::isBuiltImage("drover.invalid.example.com/shop/web:1"));
}
