// The syntax is that of the Dockerfile reference.

#include "docker/dockerfile_scanner.h"

#include <criterion/criterion.h>

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace {

using ImageNames = std::set<std::string>;

ImageNames scanned(std::string_view text, docker::DockerfileScanner::Arguments arguments = {},
                   size_t step = 4'096) {
  docker::DockerfileScanner scanner(std::move(arguments));
  ImageNames names;
  for (size_t at = 0; at < text.size(); at += step) {
    for (std::string& each : scanner.scan(text.substr(at, step))) names.insert(std::move(each));
  }
  return names;
}

}  // namespace

Test(dockerfile_scanner, instructions_name_images) {
  const std::pair<const char*, ImageNames> cases[] = {
      {"FROM base:1\n", {"base:1"}},
      {"from\tbase:1 as build\r\n", {"base:1"}},
      {"FROM --platform=linux/arm64 registry:5000/base AS build\n", {"registry:5000/base"}},
      {"COPY --from=tools:2 /a /b\n", {"tools:2"}},
      {"RUN --mount=from=cache:3,target=/c make\n", {"cache:3"}},
      {"ARG TAG=\"4\"\nFROM base:${TAG}\n", {"base:4"}},
      {"FROM ${BASE:-base:5}\n", {"base:5"}},
      {"ARG R=example.com\nFROM ${R:+$R/}base:6\n", {"example.com/base:6"}},
      {"FROM ${R:+$R/}base:7\n", {"base:7"}},
      {"ARG R=example.com\nFROM ${R:+${R}/}base:8\n", {"example.com/base:8"}},
      {"ARG B=base\nFROM ${UNSET:-${B}:9}\n", {"base:9"}},
      {"ARG A=x B=base:10\nFROM $B\n", {"base:10"}},
      {"FROM \\\n  base:11 \\\r\n  AS build\n", {"base:11"}},
      {"FROM ${B-base:12}\n", {"base:12"}},
      {"[1/2] FROM docker.io/library/base:13\n", {}},
      {"context:base\x12\x16"
       "docker-image://base:14:more",
       {"base:14"}},
      {"# ARG V=14\nARG\tV=15\nFROM base:$V\n", {"base:15"}},
      {"ARG V=16\nARG V=17\nFROM base:$V\n", {"base:16", "base:17"}},
      {"RUN true\n  FROM base:18\n# FROM base:19\n", {"base:18"}},
      {"\x22\x41  FROM base:20\n", {"base:20"}},
      {"\x22\x20"
       "FROM base:21\n",
       {"base:21"}},
      {"from redis import Redis\n", {}},
      {"import { createClient } from 'redis'\n", {}},
      {"FROM\nFROM $UNSET\n", {}},
  };
  for (const auto& [text, expected] : cases) cr_expect(scanned(text) == expected, "%s", text);
}

Test(dockerfile_scanner, a_build_argument_overrides_its_default) {
  cr_expect(scanned("ARG TAG=1\nFROM base:$TAG\n", {{"TAG", "2"}}) == ImageNames{"base:2"});
}

Test(dockerfile_scanner, the_arguments_of_another_connection_count) {
  const auto seen = std::make_shared<docker::DockerfileScanner::SeenArguments>();
  docker::DockerfileScanner solve({}, seen), session({}, seen);
  cr_expect(solve.scan("build-arg:TAG\x12\x02v2 build-arg:TAG\x12\x02v3").empty());
  cr_expect(solve.takeArguments() == (std::vector<std::string>{"v2", "v3"}));
  const std::vector<std::string> names = session.scan("ARG TAG=v1\nARG B=base:$TAG\nFROM $B\n");
  const ImageNames expected{"base:v1", "base:v2", "base:v3"};
  cr_expect(ImageNames(names.begin(), names.end()) == expected);
}

Test(dockerfile_scanner, the_title_of_a_step_is_skipped_wherever_the_bytes_are_cut) {
  const std::string text = "[1/2] FROM base:1\n" + std::string(600, ' ');
  for (size_t step = 1; step < 4; step++) cr_expect(scanned(text, {}, step).empty(), "%zu", step);
}

Test(dockerfile_scanner, an_instruction_may_arrive_in_pieces) {
  for (size_t step = 1; step < 8; step++)
    cr_expect(scanned("ARG TAG=12\nFROM base:$TAG\n", {}, step).contains("base:12"), "%zu", step);
}
