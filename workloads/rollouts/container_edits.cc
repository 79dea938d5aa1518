#include "workloads/rollouts/container_edits.h"

#include <algorithm>
#include <utility>

#include "base/url.h"
#include "base/utf8.h"
#include "cluster/catalog/container_spec.h"
#include "docker/create_type.h"
#include "docker/image_content.h"
#include "docker/merge_json.h"
#include "docker/output_frames.h"
#include "labels/protection_labels.h"
#include "labels/route_move.h"
#include "labels/storage_labels.h"
#include "labels/update_labels.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/rollouts/edit_checks.h"
#include "workloads/rollouts/network_change.h"
#include "workloads/rollouts/updated_spec.h"

namespace rollouts {
namespace {

constexpr const char* editRoute = "/drover/v1/container-edits";
// The container's own deadline ends the wait earlier.
constexpr std::chrono::hours longestEdit(24);
constexpr size_t maxShownLog = 1000;  // bytes

// Returns why a container with this spec is not recreated, or an empty string.
std::string whyNotEdited(const docker::CreateRequest& spec) {
  const labels::Decoded decoded = labels::decode(spec);
  const labels::Policy& policy = decoded.policy;
  if (policy.isTask) return "it is a task of a service; update the service";
  if (labels::isComposeReplica(policy.labels))
    return "it belongs to a Compose project; change the project's file, or convert it to a stack";
  if (policy.global) return "it runs on every node";
  if (spec.removesItself()) return "the engine removes it when it stops";
  if (labels::protectionOf(policy.labels) != docker::Protection::none)
    return "it is locked, or a system container";
  return {};
}

std::string withPortsOfImage(const std::string& spec, const std::string& image) {
  apps::JsonEdit request(spec);
  const apps::JsonEdit inspected(image);
  for (const auto& [port, value] : apps::membersOf(inspected["Config.ExposedPorts"]))
    request.setMember("ExposedPorts", port, *value);
  return request.text();
}

bool asksForFailover(const docker::CreateRequest& spec) {
  return std::ranges::any_of(spec.labels(), [](const auto& each) {
    return each.first == labels::maxLossLabel && each.second != "off";
  });
}

// Throws base::ApiError. A value of the wrong type would erase the one that the container has.
rapidjson::Document readChanges(const std::string& text) {
  const base::GoReading reading = base::readAsGo(text.empty() ? "{}" : text, docker::createType);
  // Go's reading has an empty string for the null that removes a label.
  rapidjson::Document changes = base::parseJson(text.empty() ? "{}" : text);
  if (!changes.IsObject())
    throw base::ApiError(400, R"(the changes must be a JSON object, such as {"Image": "web:2"})");
  if (const base::GoNode* misfit = reading.misfit())
    throw base::ApiError(400, "the changes have a value of the wrong type: " +
                                  reading.text.substr(misfit->name, misfit->nameSize));
  return changes;
}

// A container that has failed is removed, so only the error can show its log.
base::Task<std::string> endOfLog(catalog::NodeClient client, cluster::Node node, std::string id) {
  const catalog::NodeReply reply =
      co_await client.get(node, "/containers/" + id + "/logs?stdout=1&stderr=1&tail=5");
  std::string text;
  docker::OutputFrames frames([&text](bool, std::string_view bytes) { text += bytes; });
  if (reply.done) frames.push(reply.body);
  frames.end();
  text = std::string(base::textPrefix(std::string_view(text).substr(0, maxShownLog)));
  co_return text.substr(0, text.find_last_not_of("\r\n") + 1);
}

}  // namespace

const catalog::ContainerIndex::Entry* successorOf(const catalog::ContainerIndex& index,
                                                  const catalog::ContainerIndex::Entry& container) {
  const std::string name =
      catalog::movingName(orchestrator::calledName(container), container.first);
  for (const catalog::ContainerIndex::Entry* each : index.named(name)) {
    if (each->second.owner == container.second.owner) return each;
  }
  return nullptr;
}

ContainerEdits::ContainerEdits(catalog::Context& c, orchestrator::Module& orchestrator,
                               Replacement& replacement)
    : c_(c),
      orchestrator_(orchestrator),
      replacement_(replacement),
      controller_(c, {.name = "container-edits", .runsOn = catalog::RunsOn::demand}, [] {}) {
  c.routes.addForNodes("POST", editRoute,
                       [this](const auto& request) { return servePeer(request.body); });
}

const catalog::ContainerIndex::Entry& ContainerEdits::requireEditable(const std::string& id) const {
  const catalog::ContainerIndex::Entry* entry = c_.index.find(id).entry;
  if (!entry)
    throw base::ApiError(409, "the container has been removed or recreated meanwhile; try again");
  const std::string name = orchestrator::calledName(*entry), spec = specOfContainer(c_, *entry);
  std::string why = whyNotEdited(docker::CreateRequest(spec));
  if (why.empty()) why = replacement_.whyTied(*entry);
  if (spec == "{}") why = "its node has not published its configuration";
  if (entry->second.state == "paused") why = "it is paused";
  if (catalog::parseMovingName(name) || successorOf(c_.index, *entry))
    why = "it is being replaced already";
  if (!why.empty()) throw base::ApiError(409, "cannot recreate container " + name + ": " + why);
  if (!c_.leadership.hasQuorum())
    throw base::ApiError(503, "cannot recreate container " + name + ": the cluster has no quorum");
  return *entry;
}

base::Task<bool> ContainerEdits::becomesProtected(std::string spec, std::string edited) {
  const orchestrator::ImageTrust& trust = orchestrator_.localCreate.trust();
  if (!trust.isOn()) co_return false;
  const docker::CreateRequest before(spec), after(edited);
  const bool wasProtected = co_await trust.isProtected(before);
  const bool isProtected = co_await trust.isProtected(after);
  co_return isProtected && !wasProtected;
}

base::Task<ContainerEdits::Edit> ContainerEdits::prepare(std::string container,
                                                         api::ContainerChanges request) {
  const rapidjson::Document changes = readChanges(request.changes.text);
  const std::string reference = base::encodeQueryValue(container);
  const catalog::Located located = co_await c_.locator.find(catalog::Kind::container, reference);
  if (!located.node) throw base::ApiError(located.status, docker::errorMessage(located.body));
  const catalog::NodeReply inspected = co_await c_.nodeClient.inspect(*located.node, container);
  if (!inspected.done) catalog::refusalOf(inspected).throwIfFailed();
  const rapidjson::Document json = base::parseJson(inspected.body);
  const std::string id(base::text(json, "Id")), imageId(base::text(json, "Image"));
  const catalog::NodeReply image =
      co_await c_.nodeClient.get(*located.node, "/images/" + imageId + "/json");
  if (image.status == 0) throw base::ApiError(503, "cannot inspect image " + imageId);
  std::vector<cluster::Node> nodes{*located.node};
  co_await orchestrator_.catchUp.with(std::move(nodes));

  const std::string spec = specOfContainer(c_, requireEditable(id));
  if (const std::string why =
          whyIneffective(changes, request.variables, spec, json, base::parseJson(image.body));
      !why.empty())
    throw base::ApiError(400, why);
  Edit edit{id, editedSpec(spec, inspected.body, image.body, changes, request.variables)};
  edit.pulls = request.pull;
  if (const std::string why = whyStartsEmpty(json, edit.spec); !why.empty())
    throw base::ApiError(409, why);
  edit.warnings = detachedMountWarnings(json, edit.spec);
  if (std::string warning =
          inheritedVariableWarning(request.variables, base::parseJson(image.body));
      !warning.empty())
    edit.warnings.push_back(std::move(warning));
  const docker::CreateRequest edited(edit.spec);
  if (const std::string why = whyNotEdited(edited); !why.empty())
    throw base::ApiError(400, "the changes are not supported for the new container: " + why);
  if (asksForFailover(edited) && !asksForFailover(docker::CreateRequest(spec)))
    edit.warnings.emplace_back(
        "a container cannot be edited while its volumes fail over; before the next edit, turn that "
        "off on each volume's page, or with \"docker drover volume update --label-add "
        "io.drover.failover.max-loss=off VOLUME\"");
  if (replacement_.fitsNode(spec, *located.node) &&
      !replacement_.fitsNode(edit.spec, *located.node))
    throw base::ApiError(409, "the new labels exclude node " + located.node->name +
                                  ", but an edit keeps a container on its node");
  if (edit.spec.size() > catalog::maxSpecSize)
    throw base::ApiError(400, "the container's configuration would be larger than 64 KiB");
  // The ports of another image are not known yet, so readiness checks them.
  if (const auto move = labels::findRouteMove(spec, withPortsOfImage(edit.spec, image.body)))
    throw base::ApiError(409, "the container " + move->text());
  const std::string cutOff = co_await whyCutOff(c_, *located.node, spec, edit.spec);
  if (!cutOff.empty()) throw base::ApiError(409, cutOff);
  const bool namesImage = edit.pulls || base::member(changes, "Image");
  // The containerd store forgets an image when a build replaces its tag.
  if (!namesImage && !image.done)
    throw base::ApiError(409,
                         "the engine no longer has the container's image; to use the one that has "
                         "its name now, add --image " +
                             edited.image());
  // The tag may have moved, and an edit of a variable must not upgrade a database.
  if (!namesImage) edit.imageId = imageId;
  // Members may have chosen the image of an unprotected container, so its name has to be checked.
  const bool gainsProtection = co_await becomesProtected(spec, edit.spec);
  if (gainsProtection && !namesImage)
    throw base::ApiError(409,
                         "the container would become protected, and members may have chosen its "
                         "image; to have that checked as for a new container, add --image " +
                             edited.image());
  if (namesImage && (!image.done || docker::isIncompleteImage(image.body)))
    edit.warnings.emplace_back(
        "the engine cannot describe the previous image, so the container keeps that image's "
        "command, entrypoint and variables; to drop them, remove the container and run a new one");
  co_return edit;
}

base::Task<std::string> ContainerEdits::apply(Edit edit) {
  std::optional<cluster::Node> leader = catalog::leaderOf(c_.nodes);
  if (!leader || leader->self) co_return co_await applyHere(std::move(edit));
  const catalog::NodeReply reply = co_await catalog::postToPeer(
      c_.causality, *leader, editRoute, base::encodeJson(edit), longestEdit);
  if (reply.status == 0)
    throw base::ApiError(503, "the leader, node " + leader->name +
                                  ", did not respond; unless it completes the change, the "
                                  "previous container starts again: " +
                                  reply.why());
  if (!reply.done) throw base::ApiError(reply.status, docker::errorMessage(reply.body));
  co_return std::string(base::text(base::parseJson(reply.body), "Id"));
}

base::Task<std::string> ContainerEdits::servePeer(std::string body) {
  const std::string id = co_await applyHere(base::decodeJson<Edit>(base::parseJson(body)));
  co_return base::JsonWriter().object().member("Id", id).endObject().text();
}

base::Task<std::string> ContainerEdits::applyHere(Edit edit) {
  const auto outcome = std::make_shared<Outcome>();
  controller_.spawn(drive(std::move(edit), outcome));
  while (!outcome->hasEnded) co_await outcome->ended.wait();
  if (!outcome->log.empty())
    throw base::ApiError(
        409, outcome->status.why() + ". The log of the new one ends with:\n" + outcome->log);
  outcome->status.throwIfFailed();
  co_return outcome->id;
}

base::Task<> ContainerEdits::drive(Edit edit, std::shared_ptr<Outcome> outcome) {
  const std::string id = edit.container;
  outcome->status = co_await base::statusOf(replace(std::move(edit), *outcome));
  if (outcome->status.ok()) {
    c_.log.info("container recreated", {{"container", id}, {"successor", outcome->id}});
  } else {
    c_.log.warn("failed to recreate a container",
                {{"container", id}, {"reason", outcome->status.why()}});
  }
  outcome->hasEnded = true;
  outcome->ended.fire();
}

base::Task<base::Status> ContainerEdits::awaitReady(cluster::Node node, Predecessor predecessor,
                                                    std::string successor, Outcome& outcome) {
  const base::Status ready = co_await replacement_.awaitReady(node, predecessor, successor);
  if (!ready.ok() && isVerdict(ready))
    outcome.log = co_await endOfLog(c_.nodeClient, node, successor);
  co_return ready;
}

base::Task<> ContainerEdits::replace(Edit edit, Outcome& outcome) {
  const std::shared_ptr<void> turn = co_await replacement_.awaitTurn();
  const catalog::ContainerIndex::Entry& entry = requireEditable(edit.container);
  const std::string name = orchestrator::calledName(entry);
  const std::optional<cluster::Node> node = c_.locator.node(entry.second.owner);
  if (!node || !node->up) throw base::ApiError(503, "the node of container " + name + " is down");
  const catalog::NodeReply inspected = co_await c_.nodeClient.inspect(*node, edit.container);
  if (!inspected.done) catalog::refusalOf(inspected).throwIfFailed();

  const Predecessor predecessor = co_await replacement_.observe(*node, edit.container);
  orchestrator::ContainerMove::Update update;
  update.edit = [&edit](docker::CreateRequest& spec) { spec = docker::CreateRequest(edit.spec); };
  update.awaitReady = [&](std::string successor) {
    return awaitReady(*node, predecessor, std::move(successor), outcome);
  };
  update.platform = co_await replacement_.platformOf(*node, edit.container);
  update.pulls = edit.pulls;
  update.imageId = edit.imageId;
  update.isStopped = !orchestrator::conditionIn(inspected.body).running;
  update.reason = "an edit keeps a container on its node";
  orchestrator::Unit unit{edit.container};
  const base::Result<orchestrator::Unit> moved =
      co_await orchestrator_.moves.run(std::move(unit), *node, *node, &update);
  std::vector<cluster::Node> nodes{*node};
  co_await orchestrator_.catchUp.with(std::move(nodes));
  if (moved.ok()) {
    outcome.id = moved.value().front();
    co_return;
  }
  std::string why = "cannot recreate container " + name;
  // The pull errors of Engine 20.10 do not name the image.
  if (edit.imageId.empty()) why += " with image " + docker::CreateRequest(edit.spec).image();
  why += ": " + moved.why();
  if (edit.imageId.empty() && moved.why().contains("auth"))
    why += "; store the registry's credentials with \"docker drover registry add\"";
  const catalog::ContainerIndex::Entry* old = c_.index.find(edit.container).entry;
  if (old && !successorOf(c_.index, *old)) why += "; the previous container is kept";
  throw base::ApiError(moved.status().code() == 503 ? 503 : 409, why);
}

}  // namespace rollouts
