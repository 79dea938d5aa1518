import { execFileSync } from "node:child_process";
import { describe, expect, test } from "vitest";
import type { VolumeStatus } from "../api/drover";
import type { ClusterNode, Container, Service, Volume } from "../api/types";
import { docker, option, splitWords } from "./commands";
import { parseListing } from "./files";
import { matcher } from "./filter";
import { bytes, imageName, relativeTime, seconds, shortName } from "./format";
import { LineSplitter } from "./frames";
import { latestProbes } from "./health";
import { createRequest, labelChanges, parseLabels, parsePorts, portBindings } from "./input";
import { LogDecoder } from "./logs";
import { containerState, spareNodes } from "./states";
import { isPrunable, rowState, volumeRows } from "./volumes";

const encode = (text: string) => new TextEncoder().encode(text);

describe("commands", () => {
  const awkward = ["a b", "it's", "$(id)", "`id`", "a\nb", "*", "\\", '"', "#x", "~", "é;"];
  const wordsInShell = (line: string) =>
    execFileSync("sh", ["-c", `printf '%s\\0' ${line}`], { encoding: "utf8" })
      .split("\0")
      .slice(0, -1);

  test("a shell reads each word back unchanged", () => {
    expect(wordsInShell(docker("run", awkward))).toEqual(["docker", "run", ...awkward]);
  });

  test("empty options are left out", () => {
    expect(docker("run", option("--name", ""), option("-e", ["A=1", "B=2"]), false, 0)).toBe(
      "docker run -e A=1 -e B=2 0",
    );
  });

  test.each([`a  'b c' "d \\" e" f\\ g`, `''`, `a"b"'c'`, `"\\n"`, " a "])(
    "%s is split as a shell does",
    (line) => {
      expect(splitWords(line)).toEqual(wordsInShell(line));
    },
  );

  test.each([`a 'b`, `"`, "a\\"])("%s is refused", (line) => {
    expect(() => splitWords(line)).toThrow("quote");
  });
});

describe("input", () => {
  test("labels may have spaces, blank lines, CRLF and equal signs", () => {
    expect(parseLabels(" a = b \r\n\r\nrule=x == y\nflag")).toEqual({ a: "b", rule: "x == y", flag: "" });
    expect(() => parseLabels("=b")).toThrow("=b");
  });

  test("only changed labels are sent", () => {
    expect(labelChanges({ a: "1", b: "2", constructor: "3" }, { a: "1", b: "3" })).toEqual({
      added: { b: "3" },
      removed: ["constructor"],
    });
  });

  test("a container's host port can be a range", () => {
    expect(portBindings("8120-8125:93 81:80/udp")).toEqual({
      "93/tcp": [{ HostPort: "8120-8125" }],
      "80/udp": [{ HostPort: "81" }],
    });
  });

  test.each(["80", "80:", "a:80", "70000:80", "80:80/icmp"])("the port %s is refused", (text) => {
    expect(() => parsePorts(text)).toThrow(text);
  });

  test("ports become bindings as in the Engine API", () => {
    const request = createRequest({
      image: " a ",
      command: "",
      ports: "80:8080, 81:8080 53:53/udp",
      volumes: "",
      environment: "",
      labels: "",
      restart: "no",
    });
    expect(request).toMatchObject({
      Image: "a",
      Cmd: undefined,
      HostConfig: {
        PortBindings: {
          "8080/tcp": [{ HostPort: "80" }, { HostPort: "81" }],
          "53/udp": [{ HostPort: "53" }],
        },
      },
    });
  });
});

describe("streams", () => {
  const frame = (stream: number, text: string) => [
    stream,
    0,
    0,
    0,
    0,
    0,
    0,
    encode(text).length,
    ...encode(text),
  ];
  const time = "2026-01-31T12:00:00.000000000Z";

  test("log frames may be cut at any byte", () => {
    const all = Uint8Array.from([
      ...frame(1, `${time} name=web,node=a  grüß\n`),
      ...frame(2, `${time} name=db,node=b \n`),
    ]);
    for (let cut = 0; cut <= all.length; cut++) {
      const decoder = new LogDecoder(true);
      expect([...decoder.push(all.slice(0, cut)), ...decoder.push(all.slice(cut))]).toEqual([
        { number: 0, time, source: "web", isStderr: false, text: " grüß" },
        { number: 1, time, source: "db", isStderr: true, text: "" },
      ]);
    }
  });

  test("the log of a terminal has no frames", () => {
    expect(new LogDecoder(false).push(encode(`${time} hello\r\n`))).toMatchObject([{ time, text: "hello" }]);
  });

  test("a character may be cut", () => {
    const [lines, all] = [new LineSplitter(), encode("é\n")];
    expect([...lines.push(all.slice(0, 1)), ...lines.push(all.slice(1))]).toEqual(["é"]);
  });

  test("a file name may look like another record", () => {
    expect(parseListing("41ed 4096 1 ./dir//\n81a4 3 2 ./a\n81a4 9 9 .b//\nstat: error\n")).toEqual([
      { name: "dir", kind: "directory", size: 4096, modified: 1 },
      { name: "a\n81a4 9 9 .b", kind: "file", size: 3, modified: 2 },
    ]);
  });
});

describe("states", () => {
  test.each([
    ["running", "Up 2 hours", "ok"],
    ["running", "Up 2 hours (unhealthy)", "bad"],
    ["running", "Up 1 second (health: starting)", "warn"],
    ["running", "Host Down", "down"],
    ["exited", "Exited (0) 1 hour ago", "off"],
    ["exited", "Exited (143) 1 hour ago", "off"],
    ["exited", "Exited (1) 1 hour ago", "bad"],
    ["paused", "Up 2 hours (Paused)", "warn"],
  ])("%s, %s is %s", (State, Status, tone) => {
    expect(containerState({ State, Status } as Container).tone).toBe(tone);
  });

  test.each([
    [1, 1, 0],
    [2, 2, 0],
    [3, 3, 1],
    [3, 1, -1],
    [4, 2, -1],
    [5, 5, 2],
  ])("of %i nodes with %i up, %i may fail", (all, up, spare) => {
    const nodes = Array.from({ length: all }, (_, index) => ({
      Status: { State: index < up ? "ready" : "down" },
    }));
    expect(spareNodes(nodes as ClusterNode[])).toBe(spare);
  });

  test("prune spares used and locked volumes, and names the node of an ambiguous one", () => {
    const on = (Name: string) => ({ ID: Name, Name, IP: "" });
    const volume = (Name: string, node: string, Labels = {}) => ({
      Name,
      Driver: "local",
      Labels,
      Node: on(node),
    });
    const user = { Mounts: [{ Name: "twice" }], Node: on("a") } as Container;
    const volumes = [
      volume("twice", "a"),
      volume("twice", "b"),
      volume("locked", "a", { "io.drover.lock": "true" }),
      volume("free", "a"),
      volume("one", "a", { "io.drover.lock": "1" }),
      volume("system", "a", { "io.drover.system": "true" }),
      { ...volume("plugin", "a"), Driver: "nas" },
      { ...volume("device", "a"), Options: { type: "nfs" } },
    ];
    expect(
      volumeRows(volumes, [], [user])
        .filter(isPrunable)
        .map((row) => row.id),
    ).toEqual(["b/twice", "free"]);
  });

  test("the volumes of a service without tasks are never pruned", () => {
    const volumes = ["shop_data", "db-2-files", "db-2", "kv-1"].map(
      (Name) => ({ Name, Driver: "local" }) as Volume,
    );
    const Mounts = [
      { Source: "shop_data" },
      { Source: "db-{{.Task.Slot}}-files" },
      { Source: "{{.Service.Name}}-{{.Task.Slot}}" },
      { Target: "/anonymous" },
    ];
    const stopped = { Spec: { Name: "kv", TaskTemplate: { ContainerSpec: { Mounts } } } } as Service;
    const prunable = volumeRows(volumes, [], [], [stopped]).filter(isPrunable);
    expect(prunable.map((row) => row.id)).toEqual(["db-2"]);
  });

  test("a directory is listed with its users, and is never pruned", () => {
    const directory = {
      Name: "a:/srv/data",
      Home: "a",
      Kind: "directory",
      State: "unprotected",
      Containers: ["web"],
    } as VolumeStatus;
    const user = { Names: ["/a/web"] } as Container;
    const rows = volumeRows([], [directory], [user]);
    expect(rows.map((row) => [row.name, rowState(row).text, row.users])).toEqual([
      ["a:/srv/data", "Unprotected", [user]],
    ]);
    expect(volumeRows([], [directory], []).filter(isPrunable)).toEqual([]);
  });
});

test("a filter matches text and known fields", () => {
  const item = { text: "web nginx:1.27", fields: { node: () => ["DB-1"] } };
  const matching = ["", "WEB", "nginx:1", "node:db web", "node:x", "web api", "constructor:x"].filter(
    (filter) => matcher(filter)(item),
  );
  expect(matching).toEqual(["", "WEB", "nginx:1", "node:db web"]);
});

test("values are formatted", () => {
  expect([0, 1023, 1536, 5 * 2 ** 30].map(bytes)).toEqual(["0 B", "1023 B", "1.5 KiB", "5 GiB"]);
  expect([0, 59, 60, 7200, 3 * 86_400].map((age) => relativeTime(1e6 - age, 1e6))).toEqual([
    "just now",
    "just now",
    "1 minute ago",
    "2 hours ago",
    "3 days ago",
  ]);
  expect(["", "0001-01-01T00:00:00Z", undefined].map(seconds)).toEqual([0, 0, 0]);
  expect(imageName("host:5000/a:1@sha256:00")).toBe("host:5000/a:1");
  expect(shortName("/web.1.c2cfmft522am9cdzuu5pl0nl4")).toBe("web.1");
});

test("a health log has one entry for each observer", () => {
  const outputs = ["from node b: 200 OK", "from node a: timed out", "from node b: 503\nbusy", "pong"];
  const log = outputs.map((Output) => ({ End: "", ExitCode: 0, Output }));
  expect(latestProbes(log).map(([observer, probe]) => [observer, probe.Output])).toEqual([
    ["a", "timed out"],
    ["b", "503\nbusy"],
    ["Docker Engine", "pong"],
  ]);
});
