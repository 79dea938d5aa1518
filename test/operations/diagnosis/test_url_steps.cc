#include "operations/diagnosis/url_steps.h"

#include <criterion/criterion.h>

Test(url_steps, a_url_is_split_as_in_rfc_3986) {
  const diagnosis::Url url =
      diagnosis::parseUrl("HTTPS://me:pw@Shop.Example:8443/a/B?x=1#top").value_or(diagnosis::Url());
  cr_expect(url.isTls && url.host == "shop.example" && url.port == 8443);
  cr_expect(url.path == "/a/B" && url.query == "x=1");

  const diagnosis::Url bare = diagnosis::parseUrl("http://[::1]?q").value_or(diagnosis::Url());
  cr_expect(bare.host == "::1" && bare.port == 80 && bare.path == "/" && bare.query == "q");
}

Test(url_steps, malformed_urls_are_rejected) {
  for (const char* bad : {"", "http", "http://", "http://#", "ftp://a", "http://:80", "http://a:0",
                          "http://a:65536", "http://a:x", "http://a b", "http://a/\n", "http://[]"})
    cr_expect(!diagnosis::parseUrl(bad), "%s", bad);
  cr_expect(!diagnosis::parseUrl("http://a/" + std::string(9000, 'x')));
}

Test(url_steps, dns_passes_only_with_the_address_of_a_node) {
  using diagnosis::Severity;
  const diagnosis::Url url{false, "a", 80};
  cr_expect(dnsStep(url, {"10.0.0.9", "10.0.0.1"}, {"10.0.0.1"}).severity == Severity::ok);
  cr_expect(dnsStep(url, {"10.0.0.9"}, {"10.0.0.1"}).severity == Severity::warning);
  cr_expect(dnsStep(url, {}, {"10.0.0.1"}).severity == Severity::warning);
}
