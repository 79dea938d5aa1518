#include "proxy/api/image_calls.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/fan_out.h"
#include "cluster/catalog/merge_errors.h"
#include "cluster/catalog/stale_tags.h"
#include "docker/heads.h"
#include "docker/image_reference.h"
#include "docker/pseudo_image.h"
#include "docker/query.h"
#include "docker/registry_auth.h"
#include "docker/status_text.h"
#include "docker/version.h"
#include "proxy/api/chosen_answer.h"
#include "proxy/api/moved_tags.h"
#include "proxy/http/build_results.h"
#include "proxy/http/json_body.h"
#include "proxy/http/respond.h"
#include "proxy/merge/image_ids.h"
#include "proxy/merge/merge_lists.h"
#include "proxy/merge/merge_usage.h"
#include "proxy/merge/repository.h"

namespace proxy {
namespace {

// docker-compose 1.x fails to recreate a container unless its image has ContainerConfig. API 1.45
// removed that member, the containerd store never had it, and Compose negotiates the newest
// version.
bool needsContainerConfig(const Exchange& exchange, const RouteMatch& match) {
  return (!match.version.empty() && docker::isOlderVersion(match.version, "1.45")) ||
         exchange.request().find("User-Agent").value_or("").starts_with("docker-compose/1.");
}

std::string withContainerConfig(std::string inspection) {
  std::optional<docker::JsonObject> image = docker::JsonObject::parse(inspection);
  auto isObject = [&](std::string_view member) { return image->find(member).starts_with('{'); };
  if (!image || isObject("ContainerConfig")) return inspection;
  image->set("ContainerConfig", std::string(isObject("Config") ? image->find("Config") : "{}"));
  return image->text();
}

// Whether a list is cut at an image.
bool isCut(const docker::FilteredQuery& query) {
  return !query.lastValue("before").empty() || !query.lastValue("since").empty();
}

int64_t createdIn(std::string_view inspection) {
  rapidjson::Document json = base::parseJson(inspection);
  return docker::parseTime(base::text(json, "Created"));
}

base::Task<> publishLoadedTags(catalog::Publisher& publisher, std::vector<BuiltImage> images) {
  for (const BuiltImage& each : images)
    publisher.tagged(docker::listedImageName(each.names.front()));
  co_return;
}

}  // namespace

// ---- lists

base::Task<> ImageCalls::list(Exchange& exchange, RouteMatch match) {
  std::optional<docker::FilteredQuery> query = docker::parseFilteredQuery(match.query);
  if (query && isCut(*query)) return cutList(exchange, match, std::move(*query));
  bool byName = query && !query->values("reference").empty();
  return parts_.all.answer(exchange, match, {}, [this, byName, match](const auto& answers) {
    return merge(answers, byName, match.version);
  });
}

base::Task<ImageCalls::Anchor> ImageCalls::anchor(std::string image) {
  Anchor found;
  if (image.empty()) co_return found;
  std::string object = base::encodeQueryValue(image);
  found.located = co_await parts_.locator.find(catalog::Kind::image, object);
  if (!found.located.node) co_return found;
  catalog::NodeReply reply = co_await parts_.nodeClient.get(
      *found.located.node, "/images/" + object + "/json", catalog::lookupTimeout);
  if (reply.status == 200) {
    found.created = createdIn(reply.body);
  } else {
    found.located.node.reset();
    found.located.status = 503;
  }
  co_return found;
}

// When these images of a node were made; without those that are gone meanwhile.
base::Task<std::map<std::string, int64_t>> ImageCalls::momentsOf(std::vector<std::string> ids,
                                                                 cluster::Node node) {
  std::map<std::string, int64_t> moments;
  for (const std::string& id : ids) {
    catalog::NodeReply reply =
        co_await parts_.nodeClient.get(node, "/images/" + id + "/json", catalog::lookupTimeout);
    if (reply.status == 200) moments[id] = createdIn(reply.body);
  }
  co_return moments;
}

base::Task<> ImageCalls::cutList(Exchange& exchange, RouteMatch match,
                                 docker::FilteredQuery query) {
  ImageFilter window;
  std::string before = query.lastValue("before");
  std::string since = query.lastValue("since");
  Anchor early = co_await anchor(before);
  Anchor late = co_await anchor(since);
  bool known = (before.empty() || early.created) && (since.empty() || late.created);
  if (!known) {
    // That no engine has it, ours says in its own words.
    co_await parts_.local.passThrough(exchange, match);
    co_return;
  }
  window.before = early.created;
  window.since = late.created;
  query.erase("before");
  query.erase("since");

  std::vector<std::string> wanted = docker::takeNodeFilter(query);
  std::vector<cluster::Node> nodes = parts_.nodes.nodes();
  std::erase_if(nodes, [&](const cluster::Node& node) {
    return !docker::wantsNode(wanted, node.id.text(), node.name);
  });
  std::string_view target = exchange.request().target();
  std::string asked(target.substr(0, target.find('?')));
  std::string text = query.text();
  if (!text.empty()) asked += "?" + text;
  base::HttpCall call = base::httpGet(std::move(asked), catalog::listTimeout, parts_.maxBody);
  std::vector<catalog::NodeReply> replies =
      co_await catalog::askAll(parts_.engine, std::move(nodes), std::move(call));
  catalog::Chosen chosen = catalog::chooseList(catalog::outcomesOf(replies));
  if (chosen.status != 200) {
    co_await sendChosen(exchange, chosen, replies, parts_.local.commonHeaders());
    co_return;
  }
  std::vector<catalog::NodeAnswer> answers;
  for (catalog::NodeReply& each : replies) {
    if (each.status != 200) continue;
    cluster::Node node = each.node;
    catalog::NodeAnswer answer = catalog::answerOf(std::move(each));
    std::vector<std::string> undecided = undecidedImages(answer, window);
    std::map<std::string, int64_t> exact =
        co_await momentsOf(std::move(undecided), std::move(node));
    answer.body = imagesWithin(answer, window, exact);
    answers.push_back(std::move(answer));
  }
  std::string body = merge(std::move(answers), !query.values("reference").empty(), match.version);
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), body);
}

catalog::IsStaleTag ImageCalls::staleness() const {
  return [this](std::string_view nodeId, std::string_view tag, std::string_view image) {
    std::optional<cluster::NodeId> node = cluster::NodeId::parse(nodeId);
    return node && parts_.locator.isStale(*node, tag, image);
  };
}

std::string ImageCalls::merge(std::vector<catalog::NodeAnswer> answers, bool byName,
                              std::string_view version) const {
  const bool usesPlaceholders = parts_.local.isBefore(version, "1.43");
  catalog::IsStaleTag isStale = staleness();
  const std::shared_ptr<const catalog::ShownImageIds> ids = parts_.locator.shownImageIds();
  for (catalog::NodeAnswer& each : answers)
    each.body = withShownImageIds(
        catalog::withoutStaleTags(each, isStale, byName, usesPlaceholders), "Id", *ids);
  return mergeImages(answers);
}

// ---- wherever it is

base::Task<> ImageCalls::inspect(Exchange& exchange, RouteMatch match) {
  ObjectCalls::Owner owner = co_await parts_.objects.owner(exchange, match, catalog::Kind::image);
  if (owner.node) co_await inspectOn(exchange, match, std::move(*owner.node));
}

base::Task<> ImageCalls::inspectHere(Exchange& exchange, RouteMatch match) {
  return inspectOn(exchange, match, catalog::NodeClient::here());
}

base::Task<> ImageCalls::inspectOn(Exchange& exchange, RouteMatch match, cluster::Node node) {
  const std::shared_ptr<const catalog::ShownImageIds> ids = parts_.locator.shownImageIds();
  const bool isLegacyClient = needsContainerConfig(exchange, match);
  if (ids->empty() && !isLegacyClient) {
    co_await parts_.objects.send(exchange, match, std::move(node));
    co_return;
  }
  base::HttpClient& server = parts_.nodeClient.clientFor(node);
  exchange.upstream = server.name();
  base::HttpCall call =
      base::httpGet(std::string(exchange.request().target()), diskTimeout, parts_.maxBody);
  base::HttpReply reply = co_await server.call(std::move(call));
  if (reply.status == 200) reply.body = withShownImageIds(std::move(reply.body), "Id", *ids);
  if (reply.status == 200 && isLegacyClient)
    reply.body = withContainerConfig(std::move(reply.body));
  co_await sendAnswer(exchange, reply.status, reply.head, reply.body);
}

// Returns the client's request for each node, with the ID that the image has there.
catalog::CallFor ImageCalls::callForCopies(const Exchange& exchange, RouteMatch match) const {
  const auto at = static_cast<size_t>(match.object.data() - exchange.request().target().data());
  return [this, at, object = std::string(match.object),
          call = passedOn(exchange.request(), {}, diskTimeout, parts_.maxBody)](
             const cluster::Node& node) {
    base::HttpCall own = call;
    own.target.replace(at, object.size(), parts_.locator.imageObjectOn(node.id, object));
    return own;
  };
}

base::Task<std::string> ImageCalls::idOn(cluster::Node node, std::string object) {
  std::string target = "/images/" + parts_.locator.imageObjectOn(node.id, object) + "/json";
  const catalog::NodeReply reply = co_await parts_.nodeClient.get(node, std::move(target));
  co_return std::string(base::text(base::parseJson(reply.body), "Id"));
}

base::Task<> ImageCalls::tag(Exchange& exchange, RouteMatch match) {
  const bool isAdmins = parts_.adminImages.records(exchange.principal);
  const std::string given = base::decodePath(match.object).value_or(std::string(match.object));
  const std::string source = docker::listedImageName(given);
  if (isAdmins) co_await parts_.adminImages.findSettled(source);
  catalog::Locator::Images found = co_await parts_.locator.findImages(std::string(match.object));
  std::vector<cluster::Node> holders = std::move(found.holders);
  std::move(found.users.begin(), found.users.end(), std::back_inserter(holders));
  if (holders.empty() && found.stale.empty()) {
    co_await parts_.local.passThrough(exchange, match);  // the engine says that there is none
    co_return;
  }
  if (holders.empty()) {
    catalog::Located located =
        co_await parts_.locator.find(catalog::Kind::image, std::string(match.object));
    co_await sendError(exchange, located.status, parts_.local.commonHeaders(),
                       docker::errorMessage(located.body), !exchange.reader.bodyDone());
    co_return;
  }
  const docker::Query query = docker::parseQuery(match.query);
  const std::optional<docker::ImageReference> name =
      docker::parseImageReference(query.value("repo"), query.value("tag"));
  std::vector<std::string> ids(1);
  const bool movesTag = name && parts_.locator.isTag(name->listed());
  if (name && (isAdmins || movesTag || parts_.adminImages.find(name->listed())))
    ids[0] = co_await idOn(holders.front(), std::string(match.object));
  if (isAdmins) requireUnambiguousImage(parts_.locator, given);
  if (isAdmins && name && name->listed() != source)
    requireUnmovedTag(parts_.adminImages, parts_.locator, source, ids[0]);
  catalog::CallFor call = callForCopies(exchange, match);
  docker::ContainerListCache::Change change(parts_.lists, match.route().effect, match.object);
  std::vector<catalog::NodeReply> replies =
      co_await catalog::askEach(parts_.engine, std::move(holders), std::move(call));
  change.answered(200, {});
  catalog::Chosen chosen = catalog::chooseChange(catalog::outcomesOf(replies));
  if (name && chosen.status == 201 && !ids[0].empty()) {
    // Until the records agree, the client's next push or create could find the earlier image.
    std::function<bool()> isMoved = [&] {
      const std::string meant = parts_.locator.meaning(name->listed());
      return meant == ids[0] || parts_.locator.isSameImage(meant, ids[0]);
    };
    if (movesTag)
      co_await parts_.causality.untilRecords(std::move(isMoved), catalog::lookupTimeout);
    if (isAdmins) {
      co_await parts_.adminImages.confirm(name->listed(), std::move(ids));
    } else if (!exchange.principal.isAdmin()) {
      co_await parts_.adminImages.noteMemberTag(name->listed(), ids[0]);
    }
  }
  co_await sendChosen(exchange, chosen, replies, parts_.local.commonHeaders());
}

base::Task<> ImageCalls::remove(Exchange& exchange, RouteMatch match) {
  catalog::Locator::Images found = co_await parts_.locator.findImages(std::string(match.object));
  if (!found.fault.empty()) {
    std::string why = "nothing was removed: " + found.fault;
    co_await sendError(exchange, 503, parts_.local.commonHeaders(), std::move(why),
                       !exchange.reader.bodyDone());
    co_return;
  }
  if (found.users.empty() && found.holders.empty()) {
    if (found.stale.empty()) {
      co_await parts_.local.passThrough(exchange, match);  // the engine says that there is none
      co_return;
    }
    found.holders.swap(found.stale);
  }
  catalog::CallFor call = callForCopies(exchange, match);
  docker::ContainerListCache::Change change(parts_.lists, match.route().effect, match.object);
  std::vector<catalog::NodeReply> replies =
      co_await catalog::askEach(parts_.engine, std::move(found.users), call);
  catalog::Chosen chosen = catalog::chooseChange(catalog::outcomesOf(replies));
  bool refused = !replies.empty() && chosen.status >= 400 && chosen.status != 404;
  if (!refused) {
    // Of the former image the name goes, too. Whether it can is no concern of the client's.
    co_await catalog::askEach(parts_.engine, std::move(found.stale), call);
    std::vector<catalog::NodeReply> more =
        co_await catalog::askEach(parts_.engine, std::move(found.holders), call);
    std::move(more.begin(), more.end(), std::back_inserter(replies));
    chosen = catalog::chooseChange(catalog::outcomesOf(replies));
  }
  change.answered(200, {});
  if (chosen.status != 200) {
    co_await sendChosen(exchange, chosen, replies, parts_.local.commonHeaders());
    co_return;
  }
  std::string body = mergeImageDelete(catalog::successesOf(std::move(replies)));
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), body);
}

// ---- brought together

base::Task<> ImageCalls::save(Exchange& exchange, RouteMatch match) {
  std::vector<std::string> images;
  if (!match.object.empty()) {
    images.push_back(base::decodePath(match.object).value_or(std::string(match.object)));
  } else {
    for (const auto& [key, value] : docker::parseQuery(match.query).parameters) {
      if (key == "names") images.push_back(value);
    }
  }
  for (const std::string& image : images) {
    Gathered gathered = std::optional<cluster::Node>();
    std::optional<docker::ImageReference> named = docker::parseImageReference(image);
    if (named && !named->namesOne()) gathered = co_await gather(image, true);
    base::Status brought = gathered.status();
    if (brought.ok() && !gathered.value()) brought = co_await bringHere(image);
    if (brought.ok()) continue;
    co_await sendError(exchange, 503, parts_.local.commonHeaders(), brought.why(), false);
    co_return;
  }
  co_await parts_.local.passThrough(exchange, match);
}

// If another node has it and we do not. Of one that nobody has, engines tell.
base::Task<base::Status> ImageCalls::bringHere(std::string image) {
  catalog::Locator::Holders holders =
      co_await parts_.locator.holders(catalog::Kind::image, base::encodeQueryValue(image));
  bool here = std::any_of(holders.up.begin(), holders.up.end(),
                          [](const cluster::Node& node) { return node.self; });
  if (!holders.fault.empty() && (here || holders.up.empty()))
    co_return base::Status::failed(std::move(holders.fault));
  if (here || holders.up.empty()) co_return base::Status();
  for (cluster::Node& each : parts_.nodes.nodes()) {
    if (each.self) co_await parts_.transfer.send(image, holders.up.front(), std::move(each));
  }
  co_return base::Status();
}

// All tags of a repository, to us or to the node that has most of them.
base::Task<ImageCalls::Gathered> ImageCalls::gather(std::string repository, bool here) {
  docker::FilteredQuery query;
  std::string name = docker::imageRepository(repository);
  query.filters.push_back({"reference", "[" + docker::jsonString(name) + "]", {}});
  std::vector<cluster::Node> nodes = parts_.nodes.nodes();
  // Of those that have equally many the first is taken: rather us.
  std::stable_partition(nodes.begin(), nodes.end(), [](const auto& node) { return node.self; });
  base::HttpCall call =
      base::httpGet("/images/json?" + query.text(), catalog::listTimeout, parts_.maxBody);
  std::vector<catalog::NodeReply> replies =
      co_await catalog::askAll(parts_.engine, std::move(nodes), std::move(call));
  std::erase_if(replies, [](const catalog::NodeReply& reply) { return reply.status != 200; });
  std::vector<cluster::Node> holders;
  std::set<cluster::NodeId> answered;
  for (const catalog::NodeReply& each : replies) {
    holders.push_back(each.node);
    answered.insert(each.node.id);
  }
  std::optional<cluster::Node> nobody;
  // Should our own engine not answer, it tells so when it is asked to save.
  if (here && (holders.empty() || !holders.front().self)) co_return nobody;
  std::vector<catalog::NodeAnswer> answers = catalog::successesOf(std::move(replies));
  catalog::IsStaleTag isStale = staleness();
  for (catalog::NodeAnswer& each : answers)
    each.body = catalog::withoutStaleTags(each, isStale, true);
  std::optional<size_t> at;
  if (here) at = 0;
  Gathering gathering = gatherTags(answers, name, at);
  std::optional<std::string> fault = parts_.locator.faultOfTags(name, answered);
  if (fault) co_return base::Status::failed(std::move(*fault));
  if (gathering.tags.empty()) co_return nobody;
  std::optional<cluster::Node> place = holders[gathering.at];
  for (const Gathering::Fetch& each : gathering.missing)
    co_await parts_.transfer.send(each.image, holders[each.from], *place);
  co_return place;
}

// Without a tag it is about all tags of the repository.
base::Task<> ImageCalls::push(Exchange& exchange, RouteMatch match) {
  std::string name = base::decodePath(match.object).value_or(std::string(match.object));
  std::optional<docker::ImageReference> pushed =
      docker::parseImageReference(name, docker::parseQuery(match.query).value("tag"));
  if (!pushed || !pushed->namesOne()) {
    co_await pushAll(exchange, match, std::move(name));
    co_return;
  }
  const std::string tag = pushed->listed(), object = base::encodeQueryValue(tag);
  std::optional<orchestrator::AdminImage> built;
  if (parts_.adminImages.records(exchange.principal))
    built = co_await parts_.adminImages.findSettled(tag);
  ObjectCalls::Owner owner =
      co_await parts_.objects.ownerOf(exchange, catalog::Kind::image, object);
  if (!owner.node) co_return;
  if (built) {
    const catalog::NodeReply image =
        co_await parts_.nodeClient.get(*owner.node, "/images/" + object + "/json");
    if (image.status != 404)
      requireUnmovedTag(parts_.adminImages, parts_.locator, tag,
                        std::string(base::text(base::parseJson(image.body), "Id")));
  }
  RelayOptions options;
  options.inspectResponse = registryRecorder(exchange.principal, pushed->listed());
  if (owner.node->self) {
    co_await parts_.local.passWith(exchange, match, std::move(options));
  } else {
    co_await relay(exchange, *owner.node->http, std::move(options));
  }
}

// A push and a pull report the digest once they have succeeded.
base::Transfer::Inspect ImageCalls::registryRecorder(const catalog::Principal& client,
                                                     std::string name) const {
  if (!parts_.adminImages.records(client)) return nullptr;
  return [&images = parts_.adminImages, name = std::move(name)](std::string_view bytes) {
    const bool isPulled = bytes.find(R"({"status":"Digest: sha256:)") != bytes.npos;
    const bool isPushed = bytes.find(": digest: sha256:") != bytes.npos;
    return images.allowRegistry(isPulled || isPushed ? name : "", isPulled);
  };
}

base::Task<> ImageCalls::pushAll(Exchange& exchange, RouteMatch match, std::string repository) {
  Gathered gathered = co_await gather(repository, false);
  if (!gathered.ok()) {
    co_await sendError(exchange, 503, parts_.local.commonHeaders(), gathered.why(),
                       !exchange.reader.bodyDone());
  } else if (!gathered.value()) {
    co_await parts_.local.passThrough(exchange, match);  // the engine says that there is none
  } else {
    if (parts_.adminImages.records(exchange.principal)) {
      const catalog::NodeReply images =
          co_await parts_.nodeClient.get(*gathered.value(), "/images/json");
      if (!images.done) throw base::ApiError(503, "cannot list images: " + images.why());
      requireUnmovedTags(parts_.adminImages, parts_.locator, repository, images.body);
    }
    co_await parts_.objects.send(exchange, match, std::move(*gathered.value()));
  }
}

// ---- where it is to be

base::Task<> ImageCalls::pull(Exchange& exchange, RouteMatch match) {
  std::optional<cluster::Node> node = parts_.creation.nodeForPull(match.query);
  const docker::Query query = docker::parseQuery(match.query);
  std::optional<docker::ImageReference> image =
      docker::parseImageReference(query.value("fromImage"), query.value("tag"));
  if (image && docker::pseudoImageOf(image->listed()) != docker::PseudoImage::none) {
    base::HttpCall call = docker::pseudoImageCall(image->listed());
    base::HttpReply reply =
        co_await parts_.local.change(std::move(call), docker::Effect::containers, "");
    co_await sendAnswer(exchange, reply.status, reply.head, reply.body);
    co_return;
  }
  RelayOptions options = withStoredAuth(exchange, image ? image->familiar() : "");
  if (image) options.inspectResponse = registryRecorder(exchange.principal, image->listed());
  if (node && !node->self) {
    co_await relay(exchange, *node->http, std::move(options));
  } else {
    co_await parts_.local.passWith(exchange, match, std::move(options));
  }
}

// The engine's event of a load has no name.
base::Task<> ImageCalls::load(Exchange& exchange, RouteMatch match) {
  RelayOptions options;
  options.inspectResponse =
      [this, scanner = std::make_shared<LoadProgressScanner>()](std::string_view bytes) {
        return publishLoadedTags(parts_.publisher, scanner->scan(bytes));
      };
  return parts_.local.passWith(exchange, match, std::move(options));
}

base::Task<> ImageCalls::distribution(Exchange& exchange, RouteMatch match) {
  return parts_.local.passWith(
      exchange, match, withStoredAuth(exchange, base::decodePath(match.object).value_or("")));
}

RelayOptions ImageCalls::withStoredAuth(Exchange& exchange, std::string_view image) const {
  const std::string auth =
      docker::storedAuthFor(parts_.restrictions.registryAuth, image,
                            exchange.request().find("X-Registry-Auth").value_or(""));
  RelayOptions options;
  if (auth.empty()) return options;
  exchange.reader.head().drop("X-Registry-Auth");
  options.headers = "X-Registry-Auth: " + auth + "\r\n";
  return options;
}

}  // namespace proxy
