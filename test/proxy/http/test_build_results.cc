// The lines are those of the Engine API. The frames follow RFC 9113, the gRPC wire format and
// BuildKit's SolveResponse.

#include "proxy/http/build_results.h"

#include <criterion/criterion.h>

namespace {

using BuiltImages = std::vector<proxy::BuiltImage>;

template <class Scanner>
BuiltImages scanBytewise(Scanner scanner, const std::string& bytes) {
  BuiltImages all;
  for (const char& each : bytes) {
    for (proxy::BuiltImage& image : scanner.scan({&each, 1})) all.push_back(std::move(image));
  }
  return all;
}

std::string protobufField(char number, const std::string& value) {
  return std::string{static_cast<char>(number * 8 + 2), static_cast<char>(value.size())} + value;
}

std::string mapEntry(const std::string& key, const std::string& value) {
  return protobufField(1, protobufField(1, key) + protobufField(2, value));
}

std::string grpcMessage(const std::string& message) {
  return std::string{0, 0, 0, 0, static_cast<char>(message.size())} + message;
}

std::string dataFrame(char stream, const std::string& payload) {
  return std::string{0, 0, static_cast<char>(payload.size()), 0, 0, 0, 0, 0, stream} + payload;
}

}  // namespace

Test(build_results, the_classic_builder_tags_its_last_stage) {
  const std::string stages =
      "1f\r\n{\"aux\":{\"ID\":\"sha256:first\"}}\r\n\r\n{\"aux\":{\"ID\":\"sha256:last\"}}\r\n";
  const proxy::BuildProgressScanner scanner("t=a&t=b");
  cr_expect(scanBytewise(scanner, stages + "{\"error\":\"failed\"}\r\n").empty());
  const BuiltImages expected{{{"a", "b"}, {"sha256:last"}}};
  cr_expect(
      scanBytewise(scanner, stages + "{\"stream\":\"Successfully tagged a:latest\\n\"}\r\n") ==
      expected);
}

Test(build_results, only_a_quiet_build_reports_its_id_as_output) {
  const std::string line = "{\"stream\":\"sha256:id\\n\"}\r\n";
  const BuiltImages expected{{{"a"}, {"sha256:id"}}};
  cr_expect(scanBytewise(proxy::BuildProgressScanner("t=a&q=1"), line) == expected);
  cr_expect(scanBytewise(proxy::BuildProgressScanner("t=a"), line).empty());
}

Test(build_results, concurrent_solves_stay_apart) {
  const std::string one =
      grpcMessage(mapEntry("image.name", "a,b") + mapEntry("containerimage.digest", "1"));
  const std::string two =
      grpcMessage(mapEntry("containerimage.config.digest", "2") + mapEntry("image.name", "c"));
  const std::string bytes =
      dataFrame(1, one.substr(0, 30)) + dataFrame(3, two) + dataFrame(1, one.substr(30));
  const BuiltImages expected{{{"c"}, {"2"}}, {{"a", "b"}, {"1"}}};
  cr_expect(scanBytewise(proxy::SolveScanner(), bytes) == expected);
}

Test(build_results, a_file_or_a_log_cannot_pass_for_a_result) {
  const std::string forged = mapEntry("image.name", "a") + mapEntry("containerimage.digest", "1");
  const std::string bytes =
      dataFrame(1, grpcMessage(protobufField(1, forged))) + dataFrame(1, grpcMessage(forged));
  cr_expect(scanBytewise(proxy::SolveScanner(), bytes).empty());
}

Test(load_progress, only_tags_are_reported) {
  const std::string response =
      "24\r\n{\"stream\":\"Loaded image: web:1\\n\"}\r\n\r\n"
      "2d\r\n{\"stream\":\"Loaded image ID: sha256:36d9\\n\"}\r\n\r\n{\"stream\":5}\n0\r\n\r\n";
  const BuiltImages expected{{{"web:1"}, {}}};
  cr_expect(scanBytewise(proxy::LoadProgressScanner(), response) == expected);
}
