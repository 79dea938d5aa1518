import { expect, test } from "vitest";
import { declaredUrls, otherPaths, requirePathsServed, withDeployedValues } from "./domainPaths";

const labels = {
  "io.drover.lb.web.host": "a.test",
  "io.drover.lb.admin.host": "a.test",
  "io.drover.lb.admin.path": "/admin/",
};
const urls = ["http://a.test", "http://a.test/admin/", "http://a.test/api", "http://b.test/other"];

test("only the paths of other workloads on the same domain count", () => {
  expect(otherPaths(labels, "web", urls)).toEqual(["/api"]);
  expect(otherPaths(labels, "admin", urls)).toEqual([]);
});

test("another service's path has to get a name or HTTPS first", () => {
  const change =
    (host: string | null, tls: string | null, more: string[] = []) =>
    () =>
      requirePathsServed(labels, "web", { "io.drover.lb.web.host": host, "io.drover.lb.web.tls": tls }, [
        ...urls,
        ...more,
      ]);
  expect(change("a.test", null)).not.toThrow();
  expect(change(null, null)).not.toThrow();
  expect(change("a.test", "redirect")).toThrow("but not https://a.test/api");
  expect(change("a.test", "redirect", ["https://a.test:8443/api"])).not.toThrow();
  expect(change("a.test,www.a.test", null)).toThrow("but not http://www.a.test/api");
  expect(change("www.a.test", null, ["http://www.a.test/api"])).not.toThrow();
});

test("no order of changes lets the site serve another service's path", () => {
  const route = (host: string, tls: string) => ({ "io.drover.lb.a.host": host, "io.drover.lb.a.tls": tls });
  expect(() => requirePathsServed({}, "a", route("a.test", "redirect"), urls)).toThrow(
    "but not https://a.test/",
  );
  const secure = ["https://a.test", "https://a.test/api"];
  expect(() => requirePathsServed(route("a.test", "true"), "a", route("a.test", ""), secure)).toThrow(
    "but not http://a.test/api",
  );

  const api = { ...route("a.test", ""), "io.drover.lb.a.path": "/api" };
  const change = (host: string, tls: string) => () => requirePathsServed(api, "a", route(host, tls), urls);
  expect(change("c.test", "")).toThrow("would get the requests for http://a.test/api");
  expect(change("a.test", "true")).toThrow("would get the requests for http://a.test/api");
  expect(change("a.test,c.test", "redirect")).not.toThrow();
});

test("the paths of an added name count too", () => {
  const add = (host: string, tls: string, served: string[]) => () =>
    requirePathsServed(
      { ...labels, "io.drover.lb.web.tls": tls },
      "web",
      { "io.drover.lb.web.host": `a.test,${host}`, "io.drover.lb.web.tls": tls },
      served,
    );
  expect(add("b.test", "true", ["http://b.test/other"])).toThrow("but not https://b.test/other");
  expect(add("b.test", "", ["http://b.test/other"])).not.toThrow();
  // This workload has that path only under its old name.
  expect(add("b.test", "true", ["http://b.test/admin"])).toThrow("but not https://b.test/admin");
  expect(add("*.a.test", "", urls)).toThrow("but not http://*.a.test/api");
  expect(add("*.a.test", "", [...urls, "http://*.a.test/api"])).not.toThrow();
});

test("the labels of a service without tasks give its URLs", () => {
  expect(declaredUrls({ ...labels, "io.drover.lb.admin.tls": "redirect" })).toEqual([
    "http://a.test",
    "https://a.test/admin",
  ]);
});

test("a site gets HTTPS if another service's path has it under the one name that it uses", () => {
  const site = { "io.drover.lb.a.host": "m.test,n.test" };
  const change = (served: string) => () =>
    requirePathsServed(site, "a", { ...site, "io.drover.lb.a.tls": "redirect" }, [served]);
  expect(change("https://n.test/api")).not.toThrow();
  expect(change("http://n.test/api")).toThrow("but not https://n.test/api");
});

test("only a path without a guard can return to its site", () => {
  const api = { "io.drover.lb.a.host": "a.test", "io.drover.lb.a.path": "/api" };
  const remove = (own: Record<string, string>) => () =>
    requirePathsServed(own, "a", { "io.drover.lb.a.host": null }, urls);
  expect(remove(api)).not.toThrow();
  expect(remove({ ...api, "io.drover.lb.a.allow": "10.0.0.0/8" })).toThrow("would get the requests");
});

test("a variable in a label has the value of the deployed service", () => {
  const resolve = (typed: string, written: string, deployed: string) =>
    withDeployedValues({ host: typed }, { host: written }, { host: deployed }).host;
  expect(resolve("${A},b.test", "${A}", "a.test,c.test")).toBe("a.test,c.test,b.test");
  expect(resolve("www.${A}", "${A},www.${A}", "a.test,www.a.test")).toBe("www.a.test");
  expect(resolve("new.test", "old.test", "drifted.test")).toBe("new.test");
});
