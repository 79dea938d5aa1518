#include "clients/cli/output.h"

#include <criterion/criterion.h>

#include <sstream>

#include "base/json.h"
#include "clients/cli/errors.h"
#include "clients/cli/log_lines.h"
#include "clients/cli/report.h"
#include "clients/cli/table.h"
#include "test/texts.h"

namespace {

struct Listed {
  std::string name;
  std::optional<int64_t> port;
  void fields(base::Fields& f) { f("N", name)("P", port); }
};

std::string listedWith(std::map<std::string, cli::Words> options) {
  cli::Client client{cli::Endpoint()};
  std::ostringstream out;
  cli::Context context{client, out, out, false, {}, std::move(options)};
  const cli::Reply<std::vector<Listed>> reply(
      base::parseJson(R"([{"N":"web","P":80},{"N":"database"}])"));
  cli::printList(context, reply.items(), {{"NAME", &Listed::name, 5}, {"PORT", &Listed::port}});
  return out.str();
}

template <class T>
T decoded(std::string_view json) {
  return base::decodeJson<T>(base::parseJson(json));
}

std::string logFrame(char stream, const std::string& text) {
  return std::string{stream, 0, 0, 0, 0, 0, 0, static_cast<char>(text.size())} + text;
}

}  // namespace

Test(output, lists_follow_the_conventions_of_docker) {
  cr_expect_eq(listedWith({}), "NAME    PORT\nweb     80\ndata…\n");
  cr_expect(test::holds(listedWith({{"no-trunc", {""}}}), "database"));
  cr_expect_eq(listedWith({{"quiet", {""}}}), "web\ndatabase\n");
  cr_expect_eq(listedWith({{"format", {"json"}}, {"filter", {"port=8"}}}),
               "{\"N\":\"web\",\"P\":80}\n");
  cr_expect_eq(listedWith({{"quiet", {""}}, {"filter", {"name=web", "name=data"}}}),
               "web\ndatabase\n");
  for (const char* bad : {"size=1", "name", "=x"})
    cr_expect_throw(listedWith({{"filter", {bad}}}), cli::UsageError, "%s", bad);
}

Test(output, integers_are_parsed_whole) {
  cr_expect(cli::parseInteger("+2") == 2 && cli::parseInteger("-2") == -2);
  for (const char* bad : {"", "+", "+-1", "1x", "1.5", " 1", "99999999999999999999"})
    cr_expect(!cli::parseInteger(bad), "%s", bad);
}

Test(table, control_characters_are_replaced) {
  cr_expect_eq(cli::printable("a\033[2J\nb\xc2\x9b\x7fü"), "a [2J b  ü");
  cr_expect_eq(cli::truncated("äöüäöü", 3), "äö…");
}

Test(table, colors_and_multibyte_characters_keep_the_alignment) {
  cr_expect_eq(cli::aligned({{"\033[32mok\033[0m", "x"}, {"äöü", "y"}}),
               "\033[32mok\033[0m    x\näöü   y\n");
}

Test(log_lines, frames_may_be_cut_anywhere) {
  const std::string stream = logFrame(1, "T1 name=web,node=a one  two\r\n") +
                             logFrame(2, "T2 name=d%2Cb,node=b \n") + logFrame(1, "");
  cli::LogDecoder decoder;
  std::vector<cli::LogLine> lines;
  for (char byte : stream) {
    for (const cli::LogLine& line : decoder.push({&byte, 1})) lines.push_back(line);
  }
  cr_assert_eq(lines.size(), 3);
  cr_expect(lines[0].time == "T1" && lines[0].node == "a" && lines[0].text == "one  two");
  cr_expect(lines[1].isStderr && lines[1].container == "d,b" && lines[1].text.empty());
  cr_expect_throw(decoder.push("not a stream of frames"), std::runtime_error);
}

Test(report, nodes_with_the_same_finding_share_a_line) {
  const std::string text =
      cli::doctorText(decoded<api::DoctorReport>(R"({"Nodes":[{},{},{}],"Checks":[
      {"Status":"failure","Check":"disk","Node":"b","Message":"full","Remedy":"free it"},
      {"Status":"failure","Check":"disk","Node":"a","Message":"full","Remedy":"free it"}]})"),
                      false);
  cr_expect(test::occurrences(text, "full") == 1 && test::holds(text, "a,b"), "%s", text.c_str());
  cr_expect(test::holds(text, "Remedy: free it") && !test::holds(text, "\033"));
}

Test(report, malformed_responses_give_an_empty_table) {
  for (const char* bad : {"", "[]", R"({"Checks":1,"Steps":"x","Nodes":{},"Logs":2})"}) {
    cr_expect_eq(test::occurrences(cli::doctorText(decoded<api::DoctorReport>(bad), true), "\n"),
                 1);
    cr_expect_eq(test::occurrences(cli::whyText(decoded<api::Explanation>(bad), true), "\n"), 1);
  }
}
