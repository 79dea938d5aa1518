// Which file of the web UI a path gets, and with which headers.

#include "proxy/http/ui_files.h"

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "base/http_heads.h"

namespace {

constexpr proxy::UiFile someUiFiles[] = {{"index.html", "page", 4, true},
                                         {"assets/a-1.js", "script", 6, true},
                                         {"assets/f-1.woff2", "font", 4, false}};

}  // namespace

Test(ui_files, only_hashed_files_are_cached) {
  const struct {
    const char *path, *body, *type, *caching, *encoding;
  } cases[] = {
      {"", "page", "text/html; charset=utf-8", "no-cache", "gzip"},
      {"containers/a.js", "page", "text/html; charset=utf-8", "no-cache", "gzip"},
      {"assets/a-1.js", "script", "text/javascript; charset=utf-8", "max-age=31536000, immutable",
       "gzip"},
      {"assets/f-1.woff2", "font", "font/woff2", "max-age=31536000, immutable", ""},
  };
  for (const auto& each : cases) {
    const proxy::UiResponse response = proxy::uiResponse(someUiFiles, each.path);
    cr_expect_eq(response.body, each.body, "%s", each.path);
    cr_expect_eq(base::storedHeader(response.head, "Content-Type"), each.type);
    cr_expect_eq(base::storedHeader(response.head, "Cache-Control"), each.caching);
    cr_expect_eq(base::storedHeader(response.head, "Content-Encoding"), each.encoding);
    cr_expect_eq(base::storedHeader(response.head, "X-Content-Type-Options"), "nosniff");
    cr_expect(base::storedHeader(response.head, "Content-Security-Policy")
                  .starts_with("default-src 'self';"));
  }
}

Test(ui_files, a_missing_asset_is_not_the_page) {
  cr_expect_throw(proxy::uiResponse(someUiFiles, "assets/a-0.js"), base::ApiError);
}

Test(ui_files, a_build_without_the_ui_says_how_to_get_it) {
  const proxy::UiResponse response = proxy::uiResponse(proxy::embeddedUiFiles(), "");
  cr_expect_neq(response.body.find("DROVER_UI=ON"), std::string_view::npos);
}
