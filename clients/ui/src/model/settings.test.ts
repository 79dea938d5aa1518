import { describe, expect, test } from "vitest";
import type { Container } from "../api/types";
import { fieldOf } from "./complaints";
import { adaptedSource, type StartMode } from "./conversion";
import { editedEnv, envItems, withDoubledDollar } from "./env";
import { formatMemory, parseCpus, parseMemory } from "./limits";
import { matchingLines } from "./logs";
import { mountLines, withAnonymousNames } from "./mounts";
import { activeProfiles, idleServices } from "./project";
import { anyRoute, withSiblingRoutes } from "./routeLabels";
import type { Changes, Part } from "./settings";
import { editSettings, readSettings } from "./stackSettings";
import { targetRequest } from "./targets";

const source = (text: string) => ({ Files: { "compose.yaml": text }, ComposeFiles: [] });
const edit = (text: string, part: Part, changes: Changes) =>
  editSettings(source(text), "web", part, changes)["compose.yaml"];
const head = "# shop\nservices:\n  web:\n    image: shop # pinned\n";

describe("a form edits a Compose file", () => {
  test("a new volume is declared, and the other items keep their text", () => {
    const long = "      - type: volume # long\n        source: old\n        target: /old\n";
    const text = `${head}    volumes:\n      - ./a:/a # gone\n${long}volumes:\n  old:\n`;
    expect(Object.keys(readSettings(source(text), "web").mounts)).toEqual(["./a:/a", "old:/old"]);
    expect(edit(text, "mounts", { "./a:/a": null, "data:/da$ta:ro": "on" })).toBe(
      `${head}    volumes:\n${long}      - data:/da$$ta:ro\nvolumes:\n  old:\n  data:\n`,
    );
  });

  test("the name of an existing volume means that volume", () => {
    const text = `${head}    volumes: [data:/d]\nvolumes:\n  data:\n`;
    const known = { stack: "shop", names: ["shop_data", "restored", "old", "shop_old"] };
    const edited = (changes: Changes) =>
      editSettings(source(text), "web", "mounts", changes, known)["compose.yaml"];
    expect(edited({ "data:/d": null, "restored:/d": "on" })).toContain("  restored:\n    external: true\n");
    expect(edited({ "old:/o": "on" })).not.toContain("external");
    expect(edited({ "shop_data:/e": "on" })).toMatch(/[ "]data:\/e[^]*volumes:\n {2}data:\n$/);
    expect(edited({ "data:/d": null, "shop_data:/d": "on" })).toBe(text);
    const renamed = source(`${text}    name: restored\n`);
    expect(
      editSettings(renamed, "web", "mounts", { "shop_data:/old": "on" }, known)["compose.yaml"],
    ).toContain("  shop_data:\n    external: true\n");
  });

  test("the last item takes its key with it", () => {
    expect(edit(`${head}    volumes: [/a:/a]\n    init: true\n`, "mounts", { "/a:/a": null })).toBe(
      `${head}    init: true\n`,
    );
  });

  test("a service stays on its default network when it joins another", () => {
    expect(edit(head, "networks", { db: "on" })).toBe(
      `${head}    networks:\n      - default\n      - db\nnetworks:\n  db:\n    external: true\n`,
    );
    const text = `${head}    networks:\n      a:\n        aliases: [www]\n      b:\nnetworks: {a: {}, b: {}, c: {}}\n`;
    expect(edit(text, "networks", { b: null, c: "on" })).toBe(text.replace("      b:", "      c:"));
  });

  test("a secret in the long syntax keeps its mode", () => {
    const text = `${head}    secrets: [{source: a, mode: 0440}]\nsecrets:\n  a: {file: a}\n`;
    expect(edit(text, "secrets", { b: "on" })).toContain(`mode: ${0o440}\n      - b\n`);
  });

  test("a limit changes where the file has it", () => {
    expect(edit(`${head}    mem_limit: 1g\n`, "limits", { memory: "2G" })).toBe(`${head}    mem_limit: 2G\n`);
    const limited = edit(`${head}    deploy:\n      replicas: 2 # two\n`, "limits", { cpus: "0.5" }) ?? "";
    expect(limited).toContain(
      'replicas: 2 # two\n      resources:\n        limits:\n          cpus: "0.5"\n',
    );
    expect(edit(limited, "limits", { cpus: null })).toBe(`${head}    deploy:\n      replicas: 2 # two\n`);
  });

  test("a list that another service shares is not changed", () => {
    const text = `${head}    volumes: &shared\n      - /a:/a\n  job:\n    volumes: *shared\n`;
    expect(() => edit(text, "mounts", { "/b:/b": "on" })).toThrow("Edit the file");
  });

  test("references stay references, and other dollars stay text", () => {
    const text = `${head}    environment:\n      A: db://\${PASS}@$HOST/x\n      B: $\${PASS}\n`;
    const { A = "", B = "" } = readSettings(source(text), "web").environment;
    const edited = edit(text, "environment", { A: `${A}?$1`, B: `${B}!`, C: "${PASS}:$HOST$$" });
    expect(edited).toContain('A: "db://${PASS}@$HOST/x?$$1"');
    expect(edited).toContain('B: "$${PASS}!"');
    expect(edited).toContain('C: "${PASS}:$$HOST$$$$"');
  });

  test("a reference can get another default, and a block scalar another value", () => {
    const text = `${head}    environment:\n      A: x/\${D:-old}\n      B: |\n        b\n      C: c\n`;
    expect(edit(text, "environment", { A: "x/${D:-new}", B: "b" })).toBe(
      `${head}    environment:\n      A: "x/\${D:-new}"\n      B: b\n      C: c\n`,
    );
  });

  test("a variable without a value keeps getting it from outside", () => {
    for (const given of ["[PASS]", "{PASS: null}", "{PASS: ~}"]) {
      const text = `${head}    environment: ${given}\n`;
      expect(readSettings(source(text), "web").environment).toEqual({ PASS: "${PASS}" });
      expect(edit(text, "environment", { B: "b" })).toBe(
        `${head}    environment:\n      PASS:\n      B: b\n`,
      );
    }
  });

  test("what an override resets stays reset", () => {
    const Files = {
      "compose.yml": `${head}    environment: {DEBUG: 1}\n    volumes: [./src:/src]\n`,
      "compose.override.yml": `${head}    environment: !reset {}\n    volumes: !override [a:/a]\n`,
    };
    const both = { Files, ComposeFiles: [] };
    expect(readSettings(both, "web")).toMatchObject({ environment: {}, mounts: { "a:/a": "on" } });
    expect(readSettings(both, "web").environment).not.toHaveProperty("DEBUG");
    expect(() => editSettings(both, "web", "environment", { A: "1" })).toThrow("Edit the file");
    expect(() => editSettings(both, "web", "mounts", { "/b:/b": "on" })).toThrow("Edit the file");
  });

  test("an edited mount keeps its options and its comment", () => {
    const long = `${head}    volumes:\n      - {type: volume, source: d, target: /d, volume: {subpath: w}}\n`;
    expect(edit(long, "mounts", { "d:/d": null, "d:/d:ro": "on" })).toMatch(/subpath: w\n +read_only: true/);
    const short = `${head}    volumes:\n      - $HOME/x:/x # mine\n`;
    expect(edit(short, "mounts", { "$HOME/x:/x": null, "$HOME/x:/x:ro": "on" })).toBe(
      short.replace("/x #", "/x:ro #"),
    );
  });

  test("line ends stay", () => {
    expect(edit(head.replaceAll("\n", "\r\n"), "mounts", { "/a:/a": "on" })).toMatch(
      /volumes:\r\n +- \/a:\/a\r\n$/,
    );
  });
});

describe("a converted project", () => {
  const container = (Mounts: object[], service = "web") =>
    ({
      Image: "shop-web",
      Status: "Up 1 hour",
      Labels: { "com.docker.compose.service": service },
      Node: { Name: "a" },
      Mounts,
    }) as unknown as Container;
  const adapt = (text: string, ...containers: Container[]) =>
    adaptedSource({ "compose.yaml": text }, "shop", containers).Files["compose.yaml"];
  const volume = (Name: string, Destination: string) => ({ Type: "volume", Name, Destination, RW: true });

  test("stays on its node if a volume is a directory of that host", () => {
    const isPinned = (device: string) =>
      adapt(
        `${head}    volumes: [data:/data]\nvolumes:\n  data:\n    driver_opts: {device: "${device}"}\n`,
        container([volume("shop_data", "/data")]),
      )?.includes("node.hostname ==");
    expect(["/srv/db", "${PWD}/db", ":/export", "//nas/db"].map(isPinned)).toEqual([
      true,
      true,
      false,
      false,
    ]);
  });

  test("keeps a file whose volumes the stack finds", () => {
    const text = `${head}    volumes: [data:/data]\nvolumes:\n  data:\n`;
    expect(adapt(text, container([volume("shop_data", "/data")]))).toBe(text);
  });

  test("names its directories, their node, and its anonymous volumes", () => {
    const name = "0f".repeat(32);
    const mounts = [
      { Type: "bind", Source: "/srv/shop/up", Destination: "/up", RW: true },
      volume(name, "/var/db"),
    ];
    const adapted = adapt(`${head}    volumes:\n      - ./up:/up:z\n`, container(mounts));
    expect(adapted).toContain("- /srv/shop/up:/up:z\n      - web-var-db:/var/db\n");
    expect(adapted).toContain("- node.hostname == a\n");
    expect(adapted).toContain(`web-var-db:\n    external: true\n    name: ${name}\n`);
  });

  test("uses the image that Compose has built", () => {
    expect(adapt("services:\n  web:\n    build: .\n", container([]))).toBe(
      "services:\n  web:\n    image: shop-web\n",
    );
  });

  test("keeps the options of a mount", () => {
    const text = `${head}    volumes:\n      - {type: volume, source: d, target: /d, volume: {subpath: w}}\n`;
    expect(adapt(text, container([volume("other", "/d")]))).toMatch(/source: web-d\n.*\n.*\n +subpath: w/);
  });

  test("is adapted in its included files, or in a further file if anchors are in the way", () => {
    const bind = [{ Type: "bind", Source: "/srv/up", Destination: "/up", RW: true }];
    const web = `services:\n  web: &web\n    volumes: [./up:/up]\n`;
    const included = { "compose.yaml": "include: [web.yaml]\n", "web.yaml": web };
    expect(adaptedSource(included, "shop", [container(bind)]).Files["web.yaml"]).toContain("/srv/up:/up");
    const shared = { "compose.yaml": `${web}  job: {<<: *web}\n` };
    const { Files, ComposeFiles } = adaptedSource(shared, "shop", [container(bind), container(bind, "job")]);
    expect(ComposeFiles).toEqual(["compose.yaml", "compose.converted.yaml"]);
    expect(Files["compose.converted.yaml"]?.match(/- \/srv\/up:\/up/g)).toHaveLength(2);
  });

  test("asks what to do with the services that do not run, except for a job that others wait for", () => {
    const text = `${head}  job:\n    image: j\n  db:\n    image: d\n  init:\n    image: i\n  spare:\n    image: s\n`;
    const unasked = "  tool:\n    profiles: [tools]\n  off:\n    scale: 0\n";
    const ended = (service: string) => ({ ...container([], service), State: "exited", Status: "Exited (0)" });
    const web = container([]);
    web.Labels["com.docker.compose.depends_on"] = "job:service_completed_successfully:false";
    const [files, all] = [
      { "compose.yaml": text + unasked },
      [web, ended("job"), ended("db"), ended("init")],
    ];
    expect(idleServices(files, all)).toEqual(["db", "init", "spare"]);
    const once = `    restart: "no"\n`;
    expect(adaptedSource(files, "shop", all, { db: "start", init: "once", spare: "stopped" }).Files).toEqual({
      "compose.yaml": `${head}  job:\n    image: j\n${once}  db:\n    image: d\n  init:\n    image: i\n${once}  spare:\n    image: s\n    deploy:\n      replicas: 0\n${unasked}`,
    });
    expect(() => adapt(text, ended("web"))).toThrow("Start the project first");
  });

  test("overrides a restart policy that contradicts the choice", () => {
    const adapted = (rest: string, mode: StartMode) =>
      adaptedSource({ "compose.yaml": `${head}  db:\n    ${rest}\n` }, "shop", [container([])], { db: mode })
        .Files["compose.yaml"];
    expect(adapted("deploy: {restart_policy: {condition: any}}", "once")).toContain("condition: none");
    expect(adapted('restart: "no"', "start")).toContain("restart: always");
    expect(adapted("restart: on-failure", "once")).toContain("restart: on-failure");
  });

  test("is refused if only a missing container could tell a directory or an image", () => {
    for (const rest of [
      "volumes: [./pg:/pg]",
      "volumes: ['${D}:/pg']\n    profiles: [a]",
      "build: .",
      "volumes: [/srv/pg:/pg]",
      "extends: {service: web}",
    ])
      expect(() => adapt(`${head}  db:\n    ${rest}\n`, container([]))).toThrow("docker compose create db");
  });

  test("resets a build that an anchor has", () => {
    const Files = { "compose.yaml": "x-app: &app {build: .}\nservices:\n  web:\n    <<: *app\n" };
    expect(adaptedSource(Files, "shop", [container([])]).Files["compose.converted.yaml"]).toContain(
      "build: !reset null\n    image: shop-web\n",
    );
  });

  test("needs all its files, and keeps its profiles", () => {
    const started = container([]);
    started.Labels["com.docker.compose.project.config_files"] = "/srv/compose.yaml,/srv/prod.yaml";
    expect(() => adapt(head, started)).toThrow("started from prod.yaml");
    expect(activeProfiles(source(`${head}    profiles: [jobs, all]\n`), [started])).toEqual(["jobs"]);
  });

  test("is refused with the files of another project", () => {
    expect(() => adapt(head, container([], "db"))).toThrow("has the service db");
  });
});

test("amounts are read as people type them", () => {
  expect(["512M", "512 MiB", "0.5g", ""].map(parseMemory)).toEqual([2 ** 29, 2 ** 29, 2 ** 29, 0]);
  expect([2 ** 29, 2 ** 31].map(formatMemory)).toEqual(["512M", "2G"]);
  expect([".5", "2", ""].map(parseCpus)).toEqual([5e8, 2e9, 0]);
  for (const text of ["512", "-1G", "lots"]) expect(() => parseMemory(text)).toThrow("with a unit");
  expect(() => parseCpus("0,5")).toThrow("0.5");
});

test("mounts need a source and an absolute path", () => {
  expect(mountLines(":\n data :/d:ro\n${DIR:-./x}:/x")).toEqual(["data:/d:ro", "${DIR:-./x}:/x"]);
  for (const text of [":/d", "a b:/d", "data:d", "a:/d\nb:/d"])
    expect(() => mountLines(text)).toThrow("The mount");
});

test("a message belongs to the one field that it names or quotes", () => {
  const fields = [
    { name: "io.drover.cron.schedule", value: "x" },
    { name: "ports", value: "80:80 oops" },
    { name: "other", value: "x" },
  ];
  expect(fieldOf('label io.drover.cron.schedule: "x" is invalid', fields)).toBe("io.drover.cron.schedule");
  expect(fieldOf("“oops” is not a port mapping", fields)).toBe("ports");
  expect(fieldOf('"x" is invalid', fields)).toBeUndefined();
});

test("a backup target's fields become restic's URL", () => {
  const s3 = { kind: "s3", endpoint: " s3.example.com/ ", bucket: "b", keyId: "id", secretKey: "k/+" };
  expect(targetRequest(s3)).toMatchObject({
    URL: "s3:https://s3.example.com/b",
    Credentials: "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=k/+\n",
  });
  expect(targetRequest({ kind: "sftp", user: "u", server: "h:22", folder: "/b" }).URL).toBe(
    "sftp://u@h:22//b",
  );
});

test("routes that a form cannot edit are found", () => {
  const rule = "traefik.http.routers.t.rule";
  expect(anyRoute({ "traefik.http.routers.t.tls": "true", [rule]: "Host(`a`)" }, {})).toBe(
    `${rule}=Host(\`a\`)`,
  );
  expect(anyRoute({ "io.drover.lb.a.users": "u" }, {})).toBeDefined();
  expect(anyRoute({}, { VIRTUAL_HOST: "a" })).toBe("VIRTUAL_HOST=a");
  expect(anyRoute({ "traefik.enable": "false" }, {})).toBeUndefined();
});

test("a search of logs can show the lines around a match", () => {
  const lines = [..."abCde"].map((text) => ({ text }));
  expect([0, 1].map((context) => matchingLines(lines, "c", context).length)).toEqual([1, 3]);
});

test("a pasted .env can use its earlier lines", () => {
  expect(envItems("A=a\nB=\"${A}/${C}\"\nC='${A}'")).toEqual(["A=a", "B=a/${C}", "C=${A}"]);
});

test("a .env means the same when it is pasted again, and a value keeps its own references", () => {
  const before = { PW: "one", URL: "u:one", OWN: "${PW}/a" };
  expect(editedEnv("PW=two\nURL=u:${PW}\nOWN=${PW}/b", before)).toEqual({
    PW: "two",
    URL: "u:two",
    OWN: "${PW}/b",
  });
  expect(() => editedEnv("PW=two\nURL=u:${PW}", { PW: "${PW}", URL: "u:${PW}" })).toThrow("URL would keep");
  expect(() => editedEnv("PW=two\nURL=u:$PW", { PW: "$PW", URL: "u:$PW" })).toThrow("URL would keep");
  const withDefault = { PW: "${PW:-dev}", URL: "u:${PW:-dev}" };
  expect(() => editedEnv("PW=two\nURL=u:${PW:-dev}", withDefault)).toThrow("URL would keep");
  const zones = { TZ: "UTC", LOG: "${TZ:-Berlin}" };
  expect(editedEnv("TZ=UTC\nLOG=${TZ:-Paris}", zones).LOG).toBe("${TZ:-Paris}");
  const passing = `${head}    environment: [PW]\n`;
  expect(edit(passing, "environment", { URL: "u:${PW}" })).toContain('"u:${PW}"');
});

test("a job's command leaves its variables to the container", () => {
  const file = `${head}    environment: ["PW=\${PW}", "URL=\${HOST}/a"]\n`;
  const job = (command: string) => edit(file, "labels", { "io.drover.cron.command": command });
  expect(job("dump -p${PW} ${HOME}")).toContain('"dump -p$${PW} $${HOME}"');
  expect(() => job("dump -h ${HOST}")).toThrow("Add HOST under Variables");
  const changes = { "io.drover.cron.command": "dump -h ${HOST}" };
  expect(edit(`${file}    env_file: .env\n`, "labels", changes)).toContain("$${HOST}");
});

test("the routes of one domain change together", () => {
  const lb = <T>(entries: Record<string, T>) =>
    Object.fromEntries(Object.entries(entries).map(([key, value]) => [`io.drover.lb.${key}`, value]));
  const labels = lb({
    "shop.host": "a.test",
    "admin.host": "a.test",
    "admin.path": "/admin",
    "other.host": "b.test",
  });
  const edit = lb({ "shop.host": "a.test,www.a.test", "shop.tls": "true" });
  expect(withSiblingRoutes(labels, "shop", edit)).toEqual({
    ...edit,
    ...lb({ "admin.host": "a.test,www.a.test", "admin.tls": "true" }),
  });
  const limited = withSiblingRoutes(
    labels,
    "shop",
    lb({ "shop.host": "a.test", "shop.allow": "10.0.0.0/8" }),
  );
  expect(limited["io.drover.lb.admin.allow"]).toBe("10.0.0.0/8");
  expect(() => withSiblingRoutes(labels, "admin", lb({ "admin.host": null }))).toThrow(
    "The route shop shares",
  );
  expect(() => withSiblingRoutes(labels, "admin", lb({ "admin.host": "c.test" }))).toThrow(
    "in the route shop",
  );
  expect(withSiblingRoutes(labels, "shop", lb({ "shop.host": null }))).toEqual(lb({ "shop.host": null }));
  const moved = withSiblingRoutes(labels, "shop", lb({ "shop.host": "a.test", "shop.port": "81" }));
  expect(moved["io.drover.lb.admin.port"]).toBe("81");
  expect(withSiblingRoutes(labels, "other", lb({ "other.host": null }))).toEqual(lb({ "other.host": null }));
});

test("a form does not open a path to more clients", () => {
  const [host, allow, adminAllow] = ["shop.host", "shop.allow", "admin.allow"].map(
    (each) => `io.drover.lb.${each}`,
  ) as [string, string, string];
  const site = { [host]: "a.test", [allow]: "::1,::2" };
  const labels = {
    ...site,
    "io.drover.lb.admin.host": "a.test",
    "io.drover.lb.admin.path": "/a",
    [adminAllow]: "::1,::2",
  };
  const adminsAfter = (list: string) =>
    withSiblingRoutes(labels, "shop", { ...site, [allow]: list })[adminAllow];
  expect(adminsAfter("::1")).toBe("::1");
  expect(adminsAfter("::1,::2,::3")).toBeUndefined();
  const hook = {
    "io.drover.lb.a.host": "a.test",
    "io.drover.lb.a.path": "/a",
    "io.drover.lb.a.service": "api",
  };
  const edit = { ...site, [allow]: "::1", "io.drover.lb.shop.port": "81" };
  expect(withSiblingRoutes({ ...site, ...hook }, "shop", edit)).toEqual(edit);

  const rename = (key: string, value: string) => () =>
    withSiblingRoutes({ ...site, [key]: value }, "shop", { ...site, [host]: "a.test,www.a.test" });
  expect(rename("io.drover.lb.admin.rule", "Host(`a.test`) && PathPrefix(`/a`)")).toThrow(
    "may share this domain",
  );
  expect(rename("traefik.http.routers.admin.rule", "PathPrefix(`/a`)")).toThrow("may share this domain");
  expect(rename("io.drover.lb.admin.path", "/a")).toThrow("may share this domain");
  expect(rename("traefik.http.routers.other.rule", "Host(`b.test`)")).not.toThrow();
});

test("the key of a converted anonymous volume does not make it a named one", () => {
  const anonymous = `${"a".repeat(64)}:/pg`;
  const deployed = { [anonymous]: "on", "shop_data:/data": "on" };
  const mounts = withAnonymousNames({ "db-pg:/pg": "on", "data:/data": "on" }, deployed);
  expect(Object.keys(mounts)).toEqual([anonymous, "data:/data"]);
});

test("a pasted .env can escape a dollar sign, and a doubled one is named", () => {
  expect(envItems('A=1\nB="pa\\$\\$ \\${A} ${A}"')).toEqual(["A=1", "B=pa$$ ${A} 1"]);
  expect(withDoubledDollar("A=a$$b\nB='a$$b'\nC=$$\nD=$", { C: "$$" })).toEqual(["A"]);
});

test("an earlier line of a pasted .env comes before a default", () => {
  expect(envItems('A=1\nE=\nB=${A:-z}\nC="${A?x}"\nD=${E:-z}${E-z}').slice(2)).toEqual([
    "B=1",
    "C=1",
    "D=${E:-z}",
  ]);
});
