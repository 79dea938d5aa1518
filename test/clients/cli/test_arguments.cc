#include "clients/cli/arguments.h"

#include <criterion/criterion.h>

#include <sstream>

#include "clients/cli/errors.h"
#include "clients/cli/invocation.h"
#include "test/texts.h"

namespace {

using cli::Words;

struct ParsedLine {
  explicit ParsedLine(const Words& words) {
    const cli::Resolved resolved = cli::resolve(words);
    cr_assert(resolved.command);
    try {
      wantsHelp = !cli::parseArguments(*resolved.command, resolved.rest, context);
    } catch (const cli::UsageError& usage) {
      error = usage.what();
    }
  }

  cli::Client client{cli::Endpoint()};
  std::ostringstream out;
  cli::Context context{client, out, out};
  bool wantsHelp = false;
  std::string error;
};

}  // namespace

Test(invocation, global_flags_end_at_the_plugin_name) {
  const cli::Invocation parsed = cli::parseInvocation(
      {"/x/docker-drover", "--context", "drover", "--tls", "drover", "why", "drover"});
  cr_expect(parsed.dockerFlags == (Words{"--context", "drover", "--tls"}));
  cr_expect(parsed.arguments == (Words{"why", "drover"}));
}

Test(invocation, the_plugin_protocol_is_recognized) {
  using Kind = cli::Invocation::Kind;
  cr_expect(cli::parseInvocation({"drover", "docker-cli-plugin-metadata"}).kind == Kind::metadata);
  const cli::Invocation parsed =
      cli::parseInvocation({"docker-drover", "__complete", "drover", ""});
  cr_expect(parsed.kind == Kind::completion && parsed.arguments == Words{""});
  cr_expect(cli::parseInvocation({"docker-drover", "help", "drover", "why"}).arguments ==
            (Words{"help", "why"}));
  cr_expect(cli::isCliName("/usr/bin/drover") && !cli::isCliName("/drover/droverd"));
}

Test(invocation, incomplete_command_lines_are_accepted) {
  cr_expect(cli::parseInvocation({}).arguments.empty());
  cr_expect(cli::parseInvocation({"docker-drover"}).arguments.empty());
  cr_expect(cli::parseInvocation({"docker-drover", "-H"}).arguments == Words{"-H"});
}

Test(arguments, aliases_resolve_to_the_command) {
  cr_expect_eq(cli::resolve({"lb", "list"}).path, "lb ls");
  cr_expect_eq(cli::resolve({"webhook", "rm", "ls"}).path, "webhook rm");
  cr_expect(!cli::resolve({"lb", "nothing"}).command && !cli::resolve({""}).command);
}

Test(arguments, options_may_repeat_and_follow_operands) {
  const ParsedLine line({"logs", "a", "--filter", "x=1,2", "--filter=y=[2]", "-ft", "b", "-n5"});
  cr_expect_eq(line.error, "");
  cr_expect(line.context.operands == (Words{"a", "b"}));
  cr_expect(line.context.values("filter") == (Words{"x=1,2", "y=[2]"}));
  cr_expect(line.context.has("follow") && line.context.has("timestamps"));
  cr_expect_eq(line.context.value("tail"), "5");
  cr_expect(!ParsedLine({"logs", "--follow=false"}).context.has("follow"));
}

Test(arguments, values_are_taken_literally) {
  cr_expect_eq(ParsedLine({"api", "/x", "-d", "[1,2]"}).context.value("data"), "[1,2]");
  cr_expect_eq(ParsedLine({"webhook", "create", "scale", "--by", "-1"}).context.value("by"), "-1");
}

Test(arguments, an_empty_value_does_not_take_the_next_word) {
  const ParsedLine line({"stack", "deploy", "shop", "--profile=", "--dry-run"});
  cr_expect(line.context.has("dry-run"));
  cr_expect(line.context.values("profile") == Words{""});
  cr_expect(ParsedLine({"logs", "--", "--tail="}).context.operands == Words{"--tail="});
}

Test(arguments, docker_arguments_are_passed_on_unparsed) {
  const Words run{"run", "--help", "busybox", "--", "x"};
  cr_expect(ParsedLine({"system", "run", "--help", "busybox", "--", "x"}).context.operands == run);
  const ParsedLine line({"explain", "--format", "json", "--", "-m", "1g", "busybox"});
  cr_expect(line.context.operands == (Words{"-m", "1g", "busybox"}) && line.context.has("format"));
  const Words git{"alpine/git", "log", "--", "file"};
  cr_expect(ParsedLine({"explain", "alpine/git", "log", "--", "file"}).context.operands == git);
}

Test(arguments, mistakes_are_usage_errors) {
  for (const Words& words : std::vector<Words>{{"why"},
                                               {"why", "a", "b"},
                                               {"system"},
                                               {"doctor", "--node"},
                                               {"doctor", "--nonsense"},
                                               {"doctor", "--format", "{{.Name}}"}})
    cr_expect_neq(ParsedLine(words).error, "", "%s", words.back().c_str());
}

Test(arguments, every_command_has_help) {
  for (const cli::Command& command : cli::allCommands()) {
    Words words;
    std::istringstream path(std::string(command.path) + " --help");
    for (std::string word; path >> word;) words.push_back(word);
    cr_expect(ParsedLine(words).wantsHelp, "%s", words.front().c_str());
    cr_expect(test::holds(cli::helpText(cli::resolve(words)), std::string(command.help)));
  }
}
