#include "workloads/apps/templates/dokploy_expansion.h"

#include <charconv>
#include <ctime>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "labels/text.h"
#include "workloads/apps/templates/importing.h"
#include "workloads/apps/templates/jwt.h"

namespace templates::dokploy {
namespace {

using Generator = Question::Generator;
using Type = Question::Type;

constexpr size_t maxNesting = 16, maxQuestions = 256, maxGeneratedLength = 4096;
constexpr size_t maxExpandedBytes = 2 * docker::maxProjectBytes;

// Returns the parts before and after the first separator.
std::pair<std::string, std::string> splitAt(std::string_view text, char separator) {
  const size_t at = text.find(separator);
  return {std::string(text.substr(0, at)), std::string(at == text.npos ? "" : text.substr(at + 1))};
}

uint32_t numberIn(std::string_view text) {
  uint32_t number = 0;
  const char* end = text.data() + text.size();
  return std::from_chars(text.data(), end, number).ptr == end ? number : 0;
}

Question generated(Type type, Generator generator, size_t length = 0) {
  if (length > maxGeneratedLength)
    importing::refuse("template.toml asks for a random value of more than 4096 characters");
  return {.variable = "", .type = type, .generator = generator, .length = length};
}

// Returns the unnamed question for a helper whose value is just an answer.
std::optional<Question> questionFor(const std::string& helper, const std::string& argument) {
  const size_t given = numberIn(argument);
  auto secret = [&](Generator generator, size_t usual) {
    return generated(Type::password, generator, given > 0 ? given : usual);
  };
  if (helper == "password") return secret(Generator::alphanumeric, 16);
  if (helper == "base64") return secret(Generator::base64, 32);
  if (helper == "hash") return secret(Generator::hex, 8);
  if (helper == "jwt" && given > 0) return generated(Type::password, Generator::hex, 2 * given);
  if (helper == "uuid") return generated(Type::password, Generator::uuid);
  if (helper == "randomPort") return generated(Type::integer, Generator::port);
  if (helper == "domain")
    return Question{.variable = "", .type = Type::hostname, .isRequired = true};
  if (helper == "email") return Question{.variable = "", .defaultAnswer = "admin@example.com"};
  if (helper == "username") return Question{.variable = "", .defaultAnswer = "admin"};
  return std::nullopt;
}

std::string secondsAt(const std::string& date) {
  for (const char* format : {"%Y-%m-%dT%H:%M:%SZ", "%Y-%m-%d"}) {
    std::tm time{};
    const char* end = strptime(date.c_str(), format, &time);
    if (end && *end == '\0') return std::to_string(timegm(&time));
  }
  importing::refuse("template.toml: " + labels::shown(date) +
                    " is not a time such as 2030-01-01T00:00:00Z");
}

class Expander {
 public:
  Expander(const Blueprint& blueprint, const Answers& answers) : answers_(answers) {
    for (const Assignment& each : blueprint.variables) variables_[each.name].text = each.value;
    for (const Assignment& each : blueprint.environment) environment_[each.name].text = each.value;
  }

  Expansion run(const Blueprint& blueprint) {
    for (const Domain& each : blueprint.domains) {
      // A fixed host name is a placeholder, such as app.yourdomain.com.
      const bool isFixed = !each.host.contains("${");
      const std::string place = each.service + "_" + each.port;
      result_.domains.push_back({each.service, expandText(each.port, each.service),
                                 expandText(isFixed ? "${domain}" : each.host, place + "_host"),
                                 expandText(each.path, place + "_path")});
    }
    for (const Assignment& each : blueprint.environment)
      result_.environment[each.name] = *environmentValue(each.name);
    for (const Mount& each : blueprint.mounts) {
      result_.mounts.push_back(
          {expandText(each.path, "file"), expandText(each.content, "file_" + each.path, true)});
    }
    return std::move(result_);
  }

 private:
  // Entries are expanded on first use, so that an unused variable is not asked for.
  struct Entry {
    std::string text;
    std::optional<std::string> value;
    bool isStarted = false;
  };

  // These two return nothing for an unknown name, and for an entry that refers to itself.
  std::optional<std::string> variableValue(const std::string& name) {
    const auto found = variables_.find(name);
    if (found == variables_.end()) return std::nullopt;
    Entry& entry = found->second;
    if (std::exchange(entry.isStarted, true)) return entry.value;
    const bool isLiteral = !entry.text.contains("${");
    return entry.value = isLiteral ? ask(importing::textQuestion(name, entry.text), name)
                                   : expandText(entry.text, name);
  }

  std::optional<std::string> environmentValue(const std::string& name) {
    const auto found = environment_.find(name);
    if (found == environment_.end()) return std::nullopt;
    Entry& entry = found->second;
    if (std::exchange(entry.isStarted, true)) return entry.value;
    const std::string place = variables_.contains(name) ? "env_" + name : name;
    return entry.value = entry.text.empty() ? ask(importing::textQuestion(name, ""), place)
                                            : expandText(entry.text, place);
  }

  // `place` names the questions of helpers. A file keeps unknown names, as its own syntax.
  std::string expandText(std::string_view text, const std::string& place, bool isFile = false) {
    if (++nesting_ > maxNesting)
      importing::refuse("template.toml: variables are nested more than 16 levels deep");
    std::string result;
    for (size_t at = 0; at < text.size();) {
      const size_t start = text.find("${", at), end = text.find('}', start);
      if (end == text.npos) {
        result += text.substr(at);
        break;
      }
      const std::string name(text.substr(start + 2, end - start - 2));
      const bool isWhole = name.size() + 3 == text.size();
      std::optional<std::string> value = variableValue(name);
      if (!value) value = helperValue(name, place, isWhole);
      if (!value && !isFile) value = composeValue(name);
      result.append(text.substr(at, start - at)).append(value.value_or("${" + name + "}"));
      if (value) bytes_ += value->size();
      if (bytes_ > maxExpandedBytes)
        importing::refuse("template.toml: the variables expand to more than 1 MiB");
      at = end + 1;
    }
    nesting_--;
    return result;
  }

  std::optional<std::string> helperValue(const std::string& call, const std::string& place,
                                         bool isWhole) {
    const auto [helper, argument] = splitAt(call, ':');
    if (std::optional<Question> question = questionFor(helper, argument))
      return ask(std::move(*question), isWhole ? place : place + "_" + helper);
    if (helper == "jwt") return token(argument, place);
    if (helper != "timestamp" && helper != "timestampms" && helper != "timestamps")
      return std::nullopt;
    return (argument.empty() ? installTime() : secondsAt(argument)) +
           (helper == "timestamps" ? "" : "000");
  }

  // `arguments` are the names of the variables with the secret and the payload; both are optional.
  std::string token(const std::string& arguments, const std::string& place) {
    const auto [secretName, payloadName] = splitAt(arguments, ':');
    std::optional<std::string> secret = variableValue(secretName);
    if (!secret) secret = ask(generated(Type::password, Generator::hex, 64), place + "_secret");
    const std::string payload = variableValue(payloadName).value_or("{}");
    return signedJwt(*secret, payload, "dokploy", numberIn(installTime()));
  }

  // Dokploy leaves other names to Compose, which looks for NAME or NAME:-DEFAULT in the .env file.
  // If it is not there, the user is expected to add it.
  std::optional<std::string> composeValue(const std::string& reference) {
    const auto [name, modifier] = splitAt(reference, ':');
    if (importing::variableName(name) != name) return std::nullopt;
    if (std::optional<std::string> value = environmentValue(name)) return value;
    if (!undefined_.contains(name)) {
      const std::string fallback = modifier.starts_with('-') ? modifier.substr(1) : "";
      undefined_[name] = ask(importing::textQuestion(name, fallback), name);
    }
    return undefined_[name];
  }

  std::string installTime() {
    if (!installTime_) {
      Question question = generated(Type::integer, Generator::unixTime);
      question.description = "The time of the installation, in seconds since 1970.";
      const std::string answer = ask(std::move(question), "install_time");
      installTime_ = std::to_string(numberIn(answer));
    }
    return *installTime_;
  }

  // Adds the question under a name that is still free, and returns its answer.
  std::string ask(Question question, const std::string& place) {
    if (names_.size() == maxQuestions)
      importing::refuse("template.toml has more than 256 variables");
    const std::string name = importing::variableName(place.substr(0, 100));
    question.variable = name;
    for (size_t count = 2; !names_.insert(question.variable).second; count++)
      question.variable = name + "_" + std::to_string(count);
    const auto answer = answers_.find(question.variable);
    result_.questions.push_back(std::move(question));
    return answer == answers_.end() ? result_.questions.back().defaultAnswer : answer->second;
  }

  const Answers& answers_;
  std::map<std::string, Entry> variables_, environment_;
  std::map<std::string, std::string> undefined_;
  std::optional<std::string> installTime_;
  std::set<std::string> names_;
  size_t nesting_ = 0, bytes_ = 0;
  Expansion result_;
};

}  // namespace

Expansion expand(const Blueprint& blueprint, const Answers& answers) {
  return Expander(blueprint, answers).run(blueprint);
}

}  // namespace templates::dokploy
