// stack preview.

#include <algorithm>
#include <ctime>
#include <ostream>

#include "base/duration.h"
#include "clients/cli/build_logs.h"
#include "clients/cli/deployment.h"

namespace cli {
namespace {

std::string previewsPath(const Context& context) {
  return stackPath(context.operands[0]) + "/previews";
}

int enablePreviews(Context& context) {
  api::PreviewRules rules{
      context.values("branches"), givenCount(context, "max").value_or(0), context.value("ttl"), {}};
  rules.isForced = context.has("force");
  if (context.has("max") && rules.max == 0) throw UsageError("--max must be at least 1");
  for (const std::string& each : context.values("set"))
    rules.variables.insert_or_assign(splitPair(each).first, splitPair(each).second);
  context.client.call({"POST", previewsPath(context) + "/enable", base::encodeRequest(rules)});
  context.err
      << "Any user who can push a matching branch can now run containers in this environment.\n";
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int listPreviews(Context& context) {
  const auto all = context.client.get<api::Previews>(previewsPath(context));
  const auto expiry = [](const api::Preview& each) {
    return each.expiresAt ? "in " + base::ageOf(each.expiresAt - std::time(nullptr)) : "";
  };
  printList(context, all.items(all.previews),
            {{"STACK", &api::Preview::stack},
             {"NAME", &api::Preview::name},
             {"REF", &api::Preview::ref},
             {"STATE", &api::Preview::state},
             {"EXPIRES", expiry},
             {"ERROR", &api::Preview::error}});
  if (!all.error.empty()) printWarnings(context, {all.error});
  for (const api::Preview& each : all.previews) {
    for (const std::string& warning : each.warnings)
      printWarnings(context, {"at the last deploy of " + each.stack + ": " + warning});
  }
  return exitSuccess;
}

// An empty `ref` stands for all previews.
void awaitPreviewRemoval(Context& context, const std::string& ref) {
  waitUntil(context, std::chrono::minutes(5), [&]() -> std::string {
    const auto all = context.client.get<api::Previews>(previewsPath(context));
    for (const api::Preview& each : all.previews) {
      if (ref.empty() ? each.state != "removed"
                      : each.state == "removing" && ref.ends_with(each.ref))
        return "removing " + each.stack + (each.error.empty() ? "" : ": " + each.error);
    }
    return ref.empty() && all.max != 0 ? "disabling previews" : "";
  });
}

int disablePreviews(Context& context) {
  confirm(context, "Remove all previews of " + context.operands[0] +
                       ", and delete the data in their volumes?");
  context.client.call({"POST", previewsPath(context) + "/disable"});
  awaitPreviewRemoval(context, "");
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

std::string previewRefBody(const Context& context) {
  if (context.value("ref").empty()) throw UsageError("name the branch with --ref");
  return base::encodeRequest(api::PreviewRef{context.value("ref")});
}

int addPreview(Context& context) {
  const auto added =
      context.client.post<api::Preview>(previewsPath(context) + "/add", previewRefBody(context));
  api::Preview preview = added;
  if (!context.has("detach")) {
    const BuildWatch watch(context, added.stack);
    while (preview.error.empty() && (preview.state == "waiting" || preview.state == "deploying")) {
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
      const auto all = context.client.get<api::Previews>(previewsPath(context));
      const auto found = std::ranges::find(all.previews, added.ref, &api::Preview::ref);
      preview = found == all.previews.end() ? api::Preview() : *found;
    }
  }
  printWarnings(context, preview.warnings);
  if (!context.has("detach") && preview.state != "deployed")
    throw std::runtime_error(printable("preview " + added.stack + ": " +
                                       (preview.error.empty() ? "it was removed" : preview.error)));
  context.out << printable(added.stack) << "\n";
  return exitSuccess;
}

int removePreview(Context& context) {
  const std::string body = previewRefBody(context);
  confirm(context, "Remove the preview of " + context.value("ref") +
                       ", and delete the data in its volumes?");
  try {
    context.client.call({"POST", previewsPath(context) + "/remove", body});
  } catch (const ApiError& error) {
    // The preview may have gone with its branch. If the stack is missing, the wait fails.
    if (error.status != 404 || !context.has("force")) throw;
    printWarnings(context, {error.what()});
  }
  awaitPreviewRemoval(context, context.value("ref"));
  return exitSuccess;
}

}  // namespace

Commands previewCommands() {
  constexpr Option refOption{"--ref", "REF", "A branch, or a ref such as refs/pull/7/head"};
  return {
      {"stack preview add",
       "STACK",
       "Deploy a ref as a preview, and print the name of its stack",
       {{"-d,--detach", "", "Do not wait for the preview"}, refOption},
       addPreview},
      {"stack preview disable",
       "STACK",
       "Remove all previews of a stack with their volumes",
       {forceOption},
       disablePreviews},
      {"stack preview enable",
       "STACK",
       "Deploy the branches of a stack from Git as stacks of their own",
       {{"--branches", "PATTERN", "Branches that get a preview, such as 'preview/*'", true},
        {"-f,--force", "", "Accept rules that remove existing previews, or drop their variables"},
        {"--max", "NUMBER", "Maximum number of previews (default 3)"},
        {"--set", "KEY=VALUE", "Set a variable; {name} stands for the preview's name", true},
        {"--ttl", "DURATION", "How long a preview stays after its last commit (default 7d)"}},
       enablePreviews},
      {"stack preview ls", "STACK", "List the previews of a stack", listOptions(), listPreviews},
      {"stack preview rm",
       "STACK",
       "Remove a preview with its volumes",
       {forceOption, refOption},
       removePreview}};
}

}  // namespace cli
