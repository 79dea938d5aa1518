import { expect, test } from "vitest";
import { example, locateUploads, misplacedFiles } from "./uploads";

const pathsOf = (main: string, name: string, text = "A=1") =>
  locateUploads({ "compose.yaml": main }, { [name]: text }, false)[0]?.paths;

test("a file gets the path that the Compose file names", () => {
  expect(pathsOf("volumes: [./conf/nginx.conf:/etc/nginx/nginx.conf]", "nginx.conf")).toEqual([
    "conf/nginx.conf",
  ]);
  expect(pathsOf("volumes: [./config/app.yaml:/a]", "app.yaml", "from: config/app.yaml")).toEqual([
    "config/app.yaml",
  ]);
  expect(pathsOf("volumes: [${PWD}/.docker/a.ini:/a]", "a.ini")).toEqual([".docker/a.ini"]);
  expect(pathsOf(example, ".env")).toEqual([".env"]);
  expect(pathsOf(example, "docker-compose.yml", "services:")).toEqual(["compose.yaml"]);
});

test("a name that fits several paths is left to the user", () => {
  expect(pathsOf("env_file: backend/.env", ".env")).toEqual([".env", "backend/.env"]);
  const main = "include: [db/compose.yaml, cache/compose.yaml]";
  expect(pathsOf(main, "compose.yaml", "services:")).toEqual([
    "compose.yaml",
    "db/compose.yaml",
    "cache/compose.yaml",
  ]);
  expect(pathsOf(main, "compose.yaml", `${main}\n# edited`)).toEqual(["compose.yaml"]);
});

test("a file that nothing names may belong in a mounted directory", () => {
  const main = "volumes: [./conf.d/:/etc/conf.d:ro, ../up:/up, {source: ./site, target: /s}]\nbuild: ./app";
  expect(pathsOf(main, "default.conf")).toEqual(["conf.d/default.conf", "site/default.conf", "default.conf"]);
  expect(pathsOf(main, ".env")).toEqual([".env"]);
});

test("a file that came before the Compose file may belong elsewhere", () => {
  const main = "volumes: [./late/x.ini:/x, ./top.ini:/t, ./site:/www]\nenv_file: api/.env";
  const files = { "compose.yaml": main, "x.ini": "", "top.ini": "", "index.html": "", ".env": "" };
  expect(misplacedFiles(files).map(({ paths }) => paths)).toEqual([
    ["late/x.ini", "x.ini"],
    ["site/index.html", "index.html"],
  ]);
});

test("a URL is no path", () => {
  expect(pathsOf("volumes: [./certs/localhost.pem:/c]", "localhost.pem")).toEqual(["certs/localhost.pem"]);
  for (const url of ["http://localhost:80/index.html", "localhost/index.html", "web:80/index.html"])
    expect(pathsOf(`test: wget ${url}`, "index.html")).toEqual(["index.html"]);
});
