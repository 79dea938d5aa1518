#include "workloads/orchestrator/create/local_create.h"

#include <algorithm>
#include <fstream>
#include <functional>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/offload.h"
#include "base/url.h"
#include "cluster/catalog/node_client.h"
#include "docker/image_pull.h"
#include "docker/image_reference.h"
#include "docker/version.h"
#include "labels/preview_label.h"
#include "labels/storage_policy.h"
#include "workloads/orchestrator/create/member_references.h"
#include "workloads/orchestrator/create/rancher_dns.h"
#include "workloads/orchestrator/images/image_rules.h"

namespace orchestrator {
namespace {

constexpr base::milliseconds createTimeout(120'000);
constexpr base::milliseconds factsWait(1'000);
constexpr std::string_view severalNetworks = "1.44";  // the API that takes them at once

// `request` must outlive the task.
base::Task<base::Status> checkPreviewImage(docker::LocalEngine& local,
                                           const docker::CreateRequest& request) {
  if (std::ranges::count(request.labels(), labels::previewLabel,
                         &docker::LabelPairs::value_type::first) == 0)
    co_return base::Status();
  base::HttpCall call =
      base::httpGet("/images/" + base::encodeQueryValue(request.image()) + "/json",
                    catalog::inspectTimeout, catalog::maxAnswer);
  const base::HttpReply image = co_await local.engine().call(std::move(call));
  if (image.status != 200) co_return base::Status(image.status, docker::errorMessage(image.body));
  const std::string why = whyUnfitForPreview(image.body, request);
  co_return why.empty() ? base::Status() : base::Status(403, why);
}

}  // namespace

std::string CreateAttempt::id() const {
  return std::string(base::text(base::parseJson(reply.body), "Id"));
}

std::string CreateAttempt::why() const {
  std::string why = docker::errorMessage(reply.body);
  return refusedBy.empty() ? why : refusedBy + ": " + why;
}

base::HttpCall createCall(const CreateOrder& order, std::string body) {
  base::HttpCall call;
  call.method = "POST";
  call.target = order.target;
  call.headers = order.headers;
  call.body = std::move(body) + order.request.after();
  call.timeout = createTimeout;
  call.maxAnswer = catalog::maxAnswer;
  call.idempotent = false;
  return call;
}

LocalCreate::LocalCreate(base::Loop& loop, docker::Engine& engine, docker::LocalEngine& local,
                         const cluster::Nodes& nodes, cluster::Causality& causality,
                         catalog::Locator& locator, scheduler::Scheduler& scheduler,
                         NameClaims& names, volumes::VolumeMove& volumeMove,
                         overlay::NetworkParts& networks, PlacementLog& placements,
                         AdminImages& adminImages, const catalog::Restrictions& restrictions)
    : loop_(loop),
      local_(local),
      nodes_(nodes),
      causality_(causality),
      locator_(locator),
      scheduler_(scheduler),
      names_(names),
      volumeMove_(volumeMove),
      networks_(networks),
      placements_(placements),
      restrictions_(restrictions),
      digests_(loop, engine, local, locator),
      trust_(local, locator, adminImages, restrictions) {}

base::Task<EngineRequest> LocalCreate::engineRequest(const CreateOrder& order, EngineEdits edits) {
  if (order.request.size() < longBody) co_return forEngine(order.request, edits);
  auto work = [request = order.request, edits = std::move(edits)]() mutable {
    return forEngine(std::move(request), edits);
  };
  EngineRequest made = co_await base::offload(loop_, std::move(work));
  co_return made;
}

// A node that has just joined has yet to learn what its engine has: until then there would be room
// for anything.
base::Task<> LocalCreate::ownFactsKnown() {
  if (!nodes_.clustered() || factsKnownAs_ == nodes_.self()) co_return;
  std::function<bool()> areKnown = [this] {
    std::vector<cluster::NodeView> views = nodes_.nodeViews();
    return std::any_of(views.begin(), views.end(), [](const cluster::NodeView& each) {
      return each.self && !each.record.apiVersion.empty();
    });
  };
  co_await causality_.untilRecords(std::move(areKnown), factsWait);
  factsKnownAs_ = nodes_.self();
}

// By our own engine, if the container can be here.
base::Task<CreateAttempt> LocalCreate::create(const CreateOrder& order) {
  const labels::Decoded& asked = order.asked;
  CreateAttempt made;
  if (const std::string why = networks_.whyPolicyCannotApply(order.request); !why.empty()) {
    made.reply = refused(400, why);
    co_return made;
  }
  co_await ownFactsKnown();
  std::unique_ptr<volumes::VolumeMove::Use> use = volumeMove_.use(asked.policy.volumes);
  if (!use) {
    made.refuse("volume", "a volume of this container is being moved to another node");
    co_return made;
  }
  scheduler::Scheduler::Admission admission =
      scheduler_.admit(asked.policy, order.name, order.leaveToEngine);
  if (!admission.refusedBy.empty()) {
    made.refuse(admission.refusedBy, admission.why);
    co_return made;
  }
  scheduler_.announce(admission.reservation, order.name, order.facts, order.token);
  ImageTrust::Choice trusted;
  if (trust_.isOn()) {
    base::Result<ImageTrust::Choice> chosen = co_await trust_.choose(
        order.request, order.platform, order.headers, asked.policy.pullAlways);
    if (!chosen.ok()) {
      made.reply = refused(chosen.status().code(), chosen.why());
      co_return made;
    }
    trusted = std::move(chosen.value());
  }
  if (asked.policy.pullAlways && trusted.pulled.empty()) {
    const std::string& image = asked.policy.image;
    base::Status pulled = co_await docker::pullImage(
        local_, image, trust_.pullHeaders(image, order.headers), order.platform);
    if (!pulled.ok()) {
      // Not 404, after which clients would pull by themselves.
      made.reply = refused(500, "pull of image " + image + ": " + pulled.why());
      co_return made;
    }
  }
  bool stale = false;
  if (trusted.pulled.empty()) stale = co_await locator_.isStaleHere(asked.policy.image);
  if (stale) {
    // As if it were not here; who asked has it brought.
    made.reply = refused(404, "No such image: " + asked.policy.image);
    co_return made;
  }
  const bool hasVolumes =
      volumeProvider_ &&
      (!asked.policy.volumes.empty() || asked.policy.labels.contains(labels::snapshotPathsLabel));
  if (hasVolumes) {
    const base::Status prepared = co_await volumeProvider_->prepare(order);
    if (!prepared.ok()) {
      made.reply = refused(prepared.code(), prepared.why());
      co_return made;
    }
  }
  EngineEdits edits = editsFor(order, std::move(admission.publishAddress));
  edits.joinsPorts = admission.joinsPorts;
  edits.marksLabels = true;
  try {
    made.reply = co_await byEngine(order, std::move(edits), std::move(trusted));
  } catch (const base::Unreachable& fault) {
    made.refuse(CreateAttempt::unreachable, fault.what());
  }
  if (made.reply.status == 201) {
    std::string id = made.id();
    admission.reservation.commit(id);
    names_.expectHere(id);
    placements_.add(id, order.reason);
    if (networks_.concern(order.request)) co_await networks_.made();
    if (hasVolumes) co_await volumeProvider_->created(order);
    if (vacate_ && !asked.policy.ports.empty()) {
      std::vector<catalog::HostPort> ports = catalog::reservesOf(order.request).ports;
      co_await vacate_(id, std::move(ports));
    }
  }
  co_return made;
}

// With an address on each network of the cluster that it is to be on. An image that our engine does
// not know by its digest it may still have.
base::Task<base::HttpReply> LocalCreate::byEngine(const CreateOrder& order, EngineEdits edits,
                                                  ImageTrust::Choice trusted) {
  EngineRequest asked = co_await engineRequest(order, std::move(edits));
  try {
    if (socketMounts_ && socketMounts_->substitute(asked.request, order.asked.policy))
      asked.body = asked.request.body();
  } catch (const std::runtime_error& failed) {
    co_return refused(500, std::string("cannot provide the cluster's Docker socket: ") +
                               failed.what() +
                               "; the label io.drover.socket=engine mounts the engine's own");
  }
  if (networks_.concern(asked.request)) {
    base::Status refusal = co_await networks_.prepare(
        asked.request, order.name, order.asked.policy.requestedIps, order.asked.policy.replaces);
    if (!refusal.ok()) co_return refused(refusal.code(), refusal.why());
    asked.body = asked.request.body();
  }
  if (order.asked.policy.clusterDns || order.asked.policy.dnsPriority) {
    std::ifstream file("/etc/resolv.conf");
    applyRancherDns(asked.request, order.asked.policy,
                    std::string(std::istreambuf_iterator<char>(file), {}));
    asked.body = asked.request.body();
  }
  base::HttpReply reply = co_await byCheckedImage(order, asked, trusted);
  const std::string& image = order.asked.policy.image;
  std::optional<docker::ImageReference> named = docker::parseImageReference(image);
  if (reply.status != 404 || !trusted.pulled.empty()) co_return reply;
  ImageDigests::Found found;
  if (named && !named->digest.empty()) {
    found = co_await digests_.find(nodes_.self(), image, trust_.pullHeaders(image, order.headers));
  } else {
    // The client may have used the ID that the image has in the other image store.
    found.id = locator_.imageIdOn(nodes_.self(), image);
    if (found.id.find(image) != std::string::npos) co_return reply;
  }
  if (found.id.empty()) co_return reply;
  if (!found.named) useKnownImageId(asked.request, found.id);
  asked.body = asked.request.body();
  reply = co_await byCheckedImage(order, std::move(asked), std::move(trusted));
  co_return reply;
}

base::Task<base::HttpReply> LocalCreate::byCheckedImage(const CreateOrder& order,
                                                        EngineRequest asked,
                                                        ImageTrust::Choice trusted) {
  if (!trust_.isOn()) co_return co_await byEngineOnAll(order, std::move(asked));
  base::Status checked = co_await trust_.pin(asked.request, trusted);
  // This comes last, because a name can change its meaning during a pull.
  if (checked.ok()) checked = co_await checkMemberReferences(local_, restrictions_, asked.request);
  if (!checked.ok()) co_return refused(checked.code(), checked.why());
  asked.body = asked.request.body();
  base::HttpReply made = co_await byEngineOnAll(order, asked);
  if (made.status != 201 || trusted.trustsLabels) co_return made;
  // The inspection lacks the labels of another platform's variant, and of an incomplete image.
  const std::string id(base::text(base::parseJson(made.body), "Id"));
  checked = co_await trust_.checkCreated(asked.request, id);
  if (checked.ok()) co_return made;
  base::HttpCall removal = catalog::changeCall("DELETE", "/containers/" + id + "?force=1&v=1");
  co_await local_.change(std::move(removal), docker::Effect::stop, id);
  co_return refused(checked.code(), checked.why());
}

// Engines before 25.0 put a new container on one network only. It joins the others before anybody
// hears of it.
base::Task<base::HttpReply> LocalCreate::byEngineOnAll(const CreateOrder& order,
                                                       EngineRequest asked) {
  const base::Status fit = co_await checkPreviewImage(local_, asked.request);
  if (!fit.ok()) co_return refused(fit.code(), fit.why());
  docker::CreateRequest::Endpoints further;
  bool takesOne = docker::isOlderVersion(local_.engineVersion(), severalNetworks);
  if (takesOne && asked.request.endpoints().size() > 1) {
    further = asked.request.endpoints();
    std::string main = asked.request.networkMode();
    auto first = std::find_if(further.begin(), further.end(),
                              [&](const auto& each) { return each.first == main; });
    if (first == further.end()) first = further.begin();
    docker::CreateRequest::Endpoints own{*first};
    further.erase(first);
    asked.request.setEndpoints(own);
    asked.body = asked.request.body();
  }
  base::HttpCall call = createCall(order, std::move(asked.body));
  base::HttpReply made = co_await local_.change(std::move(call), docker::Effect::create, "");
  if (made.status != 201 || further.empty()) co_return made;
  std::string id(base::text(base::parseJson(made.body), "Id"));
  for (auto& [network, endpoint] : further) {
    base::HttpReply joined = co_await connect(id, network, endpoint);
    if (joined.status == 200) continue;
    base::HttpCall removal = catalog::changeCall("DELETE", "/containers/" + id + "?force=1");
    co_await local_.change(std::move(removal), docker::Effect::stop, id);
    co_return joined;
  }
  co_return made;
}

base::Task<base::HttpReply> LocalCreate::connect(std::string container, std::string network,
                                                 std::string endpoint) {
  base::JsonWriter body;
  body.object().member("Container", container).raw("EndpointConfig", endpoint).endObject();
  std::string target = "/networks/" + base::encodeQueryValue(network) + "/connect";
  base::HttpCall call = catalog::changeCall("POST", std::move(target), body.text());
  return local_.change(std::move(call), docker::Effect::containers, "");
}

// As an engine refuses.
base::HttpReply LocalCreate::refused(int status, const std::string& why) const {
  return {status, docker::jsonHead(status, local_.commonHeaders()), docker::errorBody(why)};
}

}  // namespace orchestrator
