// Where requests come in.

#include "ingress/routing/entry.h"

#include <criterion/criterion.h>

using namespace ingress;

Test(entry, lists_are_read) {
  cr_expect(
      parseEntries("web=80, websecure=443/tls,db=5432/tcp") ==
      (std::vector<Entry>{
          {"web", 80}, {"websecure", 443, Entry::Kind::tls}, {"db", 5432, Entry::Kind::tcp}}));
  cr_expect(parseEntries("web=80/proxy, db=5432/tcp/proxy") ==
            (std::vector<Entry>{{"web", 80, Entry::Kind::http, true},
                                {"db", 5432, Entry::Kind::tcp, true}}));
  cr_expect_eq(parseEntries("a=53/tcp, b=53/udp")->size(), 2);
  cr_expect(entryAtPort("8443/tls") == (Entry{"port.8443", 8443, Entry::Kind::tls}));
  cr_expect_not(entryAtPort("web"));
  cr_expect(parseEntries("")->empty());
  for (const char* bad : {"web", "web=", "=80", "web=0", "web=65536", "web=80/sctp",
                          "dns=53/udp/proxy", "web=80x", "a b=1", "web=80,", "web=80/proxy/tls",
                          "web=80/proxy/proxy", "web=80,web=81", "web=80,other=80"})
    cr_expect_not(parseEntries(bad), "%s", bad);
}
