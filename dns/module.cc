#include "dns/module.h"

#include "base/api_error.h"

namespace dns {
namespace {

void addMetrics(const NameService& names, base::MetricRegistry& metrics) {
  using Counts = QueryCounts;
  for (auto [by, count] : {std::pair{"records", &Counts::own},
                           {"cache", &Counts::cached},
                           {"upstream", &Counts::forwarded},
                           {"nobody", &Counts::unanswered},
                           {"refusal", &Counts::refused}})
    metrics.counter("drover_dns_answers_total", "DNS queries, by the source of the response.",
                    [&names, count = count] { return static_cast<double>(names.counts().*count); },
                    {{"by", by}});
  for (size_t i = 0; i < Counts::types.size(); i++)
    metrics.counter("drover_dns_queries_total", "DNS queries, by record type.",
                    [&names, i] { return static_cast<double>(names.counts().byType[i]); },
                    {{"type", Counts::types[i].second}});
  for (size_t i = 0; i < Counts::codes.size(); i++)
    metrics.counter("drover_dns_responses_total", "DNS responses, by response code.",
                    [&names, i] { return static_cast<double>(names.counts().byCode[i]); },
                    {{"code", Counts::codes[i]}});
  auto take = [&names, last = Counts()]() mutable {
    const Counts before = std::exchange(last, names.counts());
    base::MetricRegistry::Observations seen{{}, last.seconds - before.seconds};
    for (size_t i = 0; i < last.byDuration.size(); i++)
      seen.counts.push_back(static_cast<double>(last.byDuration[i] - before.byDuration[i]));
    return seen;
  };
  metrics.histogram("drover_dns_query_duration_seconds", "Time from a DNS query to its response.",
                    {Counts::bounds.begin(), Counts::bounds.end()}, std::move(take));
}

}  // namespace

Module::Module(catalog::Context& c, overlay::Module& overlay, const NameSettings& settings,
               uint16_t port, const overlay::Kernel& kernel)
    : engine(c.local),
      sandboxes(overlay.sandboxes),
      names({c, c.index, overlay.networks, settings, overlay.isOn, port, kernel.putTable}) {
  overlay.dns = this;
  names.follow(c.feed);
  // A running container can leave its last network that is not internal.
  c.feed.on(catalog::containerKind,
            {[this, &c](const auto& record) {
               if (record.owner == c.nodes.self() && engine.isBefore("", "1.47"))
                 names.serveIfInternal(record.name);
             },
             [](const cluster::NodeId&, const std::string&) {}});
  addMetrics(names, c.metrics);
  c.metrics.counter("drover_dns_fast_path_responses_total",
                    "DNS responses that did not pass through the engine's forwarder.",
                    [this] { return static_cast<double>(names.fastPath().responses()); });
  c.routes.add(
      {.method = "GET",
       .pattern = "/drover/dns?name!&as",
       .action = "cluster.diagnose",
       .target = catalog::Target::viewed,
       .help =
           "Shows which containers a DNS name resolves to. `as` names the container that asks."},
      [this](const catalog::ApiRequest& request) {
        const std::string name = request.query.value("name"), container = request.query.value("as");
        if (name.empty()) throw base::ApiError(400, "the name parameter is required");
        std::optional<api::Resolution> explanation = names.explain(container, name);
        if (!explanation) throw base::ApiError(404, "No such container: " + container);
        return std::move(*explanation);
      });
}

void Module::sandboxesChanged() {
  names.answerLateJoiners(sandboxes.lateJoiners(), sandboxes.resolvConfs());
  const FastPath::Sandboxes allowed = sandboxes.usingClusterDns();
  names.fastPath().allow(allowed);
  // With the fix for CVE-2024-29018, older engines forward no query from an internal network.
  if (!engine.isBefore("", "1.47")) return;
  for (const auto& each : allowed) names.serveIfInternal(each.first);
}

}  // namespace dns
