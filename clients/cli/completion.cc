#include "clients/cli/completion.h"

#include <algorithm>

#include "clients/api/access.h"
#include "clients/api/signin.h"
#include "clients/api/storage.h"
#include "clients/api/webhooks.h"
#include "clients/cli/arguments.h"
#include "clients/cli/docker_config.h"
#include "clients/cli/table.h"

namespace cli {
namespace {

constexpr const char *completesFiles = ":0\n", *completesNoFiles = ":4\n";

// Returns the names of the objects for a placeholder such as "CONTAINER|SERVICE".
Words namesFor(std::string_view placeholder, Client& client) {
  Words names;
  auto add = [&](const char* kind, const char* route, auto nameOf) {
    if (!placeholder.contains(kind)) return;
    const rapidjson::Document list = client.get(route);
    for (const rapidjson::Value& each : base::elements(list)) names.emplace_back(nameOf(each));
  };
  auto addOwn = [&]<class Owner>(const char* kind, const char* route, std::string Owner::*name) {
    add(kind, route, [name](const Json& each) { return base::decodeJson<Owner>(each).*name; });
  };
  try {
    addCustomHeaders(client);
    add("CONTAINER", "/containers/json?all=1", [](const rapidjson::Value& each) {
      const Words all = base::texts(each, "Names");
      return all.empty() ? "" : all.front().substr(1);
    });
    add("SERVICE", "/services",
        [](const auto& each) { return base::text(base::child(each, "Spec"), "Name"); });
    add("NODE", "/nodes",
        [](const auto& each) { return base::text(base::child(each, "Description"), "Hostname"); });
    addOwn("VOLUME", "/drover/volumes", &api::VolumeStatus::name);
    addOwn("WEBHOOK", "/drover/webhooks", &api::Webhook::id);
    addOwn("ACCOUNT", "/drover/access/accounts", &api::Account::name);
    addOwn("ENV", "/drover/access/environments", &api::Environment::name);
    addOwn("PROVIDER", "/drover/access/providers", &api::SignInProvider::name);
    addOwn("USER", "/drover/access/users", &api::User::name);
    addOwn("CREDENTIAL", "/drover/access/credentials", &api::Credential::id);
    addOwn("INVITATION", "/drover/access/invitations", &api::Invitation::id);
    addOwn("MEMBER", "/drover/access/members", &api::Member::subject);
    addOwn("REGISTRY", "/drover/access/registries", &api::Registry::host);
  } catch (const std::exception&) {
    // A shell shows no error in the middle of a word, so it gets the names found so far.
  }
  return names;
}

const Option* optionNamed(const Command& command, const std::string& word) {
  const auto found = std::ranges::find_if(command.options, [&](const Option& each) {
    return word == "--" + each.name() || each.names.starts_with(word + ",");
  });
  return found == command.options.end() ? nullptr : &*found;
}

}  // namespace

std::string complete(const Words& words, Client& client) {
  const std::string typed = words.empty() ? "" : words.back();
  const Resolved resolved = resolve(Words(words.begin(), words.end() - !words.empty()));
  std::string lines;
  auto offer = [&](const std::string& word, std::string_view help = {}) {
    if (word.starts_with(typed))
      lines.append(printable(word)).append(help.empty() ? "" : "\t").append(help).append("\n");
  };
  if (!resolved.command) {
    if (!resolved.rest.empty()) return completesNoFiles;
    for (const auto& [name, help] : childrenOf(resolved.path)) offer(name, help);
    return lines + completesNoFiles;
  }
  const Command& command = *resolved.command;
  const Option* before =
      resolved.rest.empty() ? nullptr : optionNamed(command, resolved.rest.back());
  const std::string_view placeholder =
      before && !before->value.empty() ? before->value : command.operands;
  if (placeholder.contains("FILE") || placeholder == "DIR") return completesFiles;
  if (placeholder == "FORMAT") {
    for (const char* each : {"json", "table"}) offer(each);
  } else if (placeholder == "ROLE") {
    for (const char* each : {"viewer", "operator", "member", "owner", "admin"}) offer(each);
  } else if (typed.starts_with('-')) {
    for (const Option& each : command.options) offer("--" + each.name(), each.help);
  } else {
    for (const std::string& each : namesFor(placeholder, client)) offer(each);
  }
  return lines + completesNoFiles;
}

}  // namespace cli
