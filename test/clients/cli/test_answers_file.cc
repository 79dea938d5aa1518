// The file of --answers.

#include "clients/cli/answers_file.h"

#include <criterion/criterion.h>

#include <stdexcept>

Test(answers_file, reads_lines_as_people_type_them) {
  const cli::Answers expected{{"A", "1"},      {"B", "two words"}, {"C", "a#b=$c"}, {"D", ""},
                              {"E", "x\n\"y"}, {"F", "1\\n\n2"},   {"G", "C:\\d"}};
  cr_expect(cli::parseAnswersFile("# comment\r\nA=1\r\n\r\n export B = two words # c\n"
                                  "C=a#b=$c\nD= # c\nE=\"x\\n\\\"y\" # c\nF='1\\n\r\n2'\n"
                                  "G=\"C:\\d\"") == expected);
  for (const char* each : {"A", "=1", "A B=1", "A='1", "A=\"1\\", "A='1' 2", "export"})
    cr_expect_throw(cli::parseAnswersFile(each), std::runtime_error, "%s", each);
}

Test(answers_file, reads_other_line_ends) {
  const cli::Answers expected{{"A", "1"}};
  cr_expect(cli::parseAnswersFile("# comment\rA=1\r") == expected);
}

Test(answers_file, goes_round) {
  for (const char* each : {"", " a ", "a #b", "#", "'", "\"", "\\n", "a\r\nb\t\x1B\x7F", "é"}) {
    const cli::Answers answers{{"A", each}, {"export", "b"}};
    cr_expect(cli::parseAnswersFile(cli::formatAnswersFile(answers)) == answers, "%s", each);
  }
}
