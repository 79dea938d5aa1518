#include "ingress/ports/flows.h"

#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <netinet/in.h>
#include <netlink/errno.h>
#include <netlink/msg.h>
#include <netlink/netfilter/ct.h>
#include <netlink/netfilter/nfnl.h>
#include <netlink/netlink.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "ingress/ports/resets.h"
#include "overlay/kernel/libnl.h"
#include "overlay/kernel/mesh.h"
#include "overlay/kernel/netlink.h"

namespace ingress {
namespace {

struct Free {
  void operator()(nl_sock* socket) const { nl_socket_free(socket); }
  void operator()(nfnl_ct* note) const { nfnl_ct_put(note); }
};
using Note = std::unique_ptr<nfnl_ct, Free>;
using Socket = std::unique_ptr<nl_sock, Free>;

void check(int result, const char* what) {
  if (result < 0) throw overlay::KernelError(std::string(what) + ": " + nl_geterror(result));
}

// The socket by which they were asked for.
Socket eachNote(const std::function<void(Note note)>& visit) {
  Socket socket(nl_socket_alloc());
  if (!socket) throw overlay::KernelError("no memory for a netlink socket");
  check(nfnl_connect(socket.get()), "netlink");
  check(nfnl_ct_dump_request(socket.get()), "list of connections");
  overlay::eachAnswer(socket.get(), "list of connections", [&](nl_msg* message) {
    nfnl_ct* parsed = nullptr;
    if (nfnlmsg_ct_parse(nlmsg_hdr(message), &parsed) >= 0) visit(Note(parsed));
  });
  return socket;
}

// Nothing for what is no connection of TCP or UDP to an address of this host.
std::optional<Flow> flowOf(const nfnl_ct* note, const std::set<overlay::Address>& own) {
  std::optional<overlay::Address> asked = overlay::addressOf(nfnl_ct_get_dst(note, 0));
  std::optional<overlay::Address> answers = overlay::addressOf(nfnl_ct_get_src(note, 1));
  uint8_t protocol = nfnl_ct_get_proto(note);
  bool isKnown = protocol == IPPROTO_TCP || protocol == IPPROTO_UDP;
  if (!asked || !answers || !isKnown || !own.contains(*asked)) return std::nullopt;
  bool isTcp = protocol == IPPROTO_TCP;
  const uint8_t state = nfnl_ct_get_tcp_state(note);
  // The entries of closed connections go as soon as their task is withdrawn. Otherwise the engine
  // deletes them when the task stops, by the client's tuple; see deleteByReplyTuple().
  bool isAnswered = !isTcp || (state != TCP_CONNTRACK_SYN_SENT && state != TCP_CONNTRACK_CLOSE &&
                               state != TCP_CONNTRACK_TIME_WAIT);
  Port port{asked->bits, isTcp ? "tcp" : "udp", nfnl_ct_get_dst_port(note, 0)};
  return Flow{std::move(port), *answers, isAnswered, *asked, nfnl_ct_get_src_port(note, 1)};
}

// libnl deletes by the client's tuple. If the client has reused its port since the entry was
// listed, that hits a new connection to another task. The reply tuple names the old task.
int deleteByReplyTuple(nl_sock* socket, const nfnl_ct* entry) {
  constexpr int reply = 1;
  const uint8_t family = nfnl_ct_get_family(entry);
  const bool isV4 = family == AF_INET;
  overlay::libnl::Message owned(
      nfnlmsg_alloc_simple(NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_DELETE, 0, family, 0));
  nl_msg* message = owned.get();
  if (!message) return -NLE_NOMEM;
  // A request without a tuple would empty the table. These few attributes always fit.
  nlattr* tuple = nla_nest_start(message, CTA_TUPLE_REPLY);
  nlattr* addresses = nla_nest_start(message, CTA_TUPLE_IP);
  nla_put_addr(message, isV4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC, nfnl_ct_get_src(entry, reply));
  nla_put_addr(message, isV4 ? CTA_IP_V4_DST : CTA_IP_V6_DST, nfnl_ct_get_dst(entry, reply));
  nla_nest_end(message, addresses);
  nlattr* ports = nla_nest_start(message, CTA_TUPLE_PROTO);
  nla_put_u8(message, CTA_PROTO_NUM, nfnl_ct_get_proto(entry));
  nla_put_u16(message, CTA_PROTO_SRC_PORT, htons(nfnl_ct_get_src_port(entry, reply)));
  nla_put_u16(message, CTA_PROTO_DST_PORT, htons(nfnl_ct_get_dst_port(entry, reply)));
  nla_nest_end(message, ports);
  nla_nest_end(message, tuple);
  return nl_send_sync(socket, owned.release());
}

bool isInMesh(const overlay::Address& address, const MeshHosts& hosts) {
  if (address.bits == 32) return overlay::meshSubnetV4.contains(address);
  constexpr int hostBits = 128 - overlay::meshPrefix;
  return std::any_of(hosts.begin(), hosts.end(), [&](const auto& each) {
    return each.second.v6.number >> hostBits == address.number >> hostBits;
  });
}

// Whether a new connection to the port may go there.
bool isTarget(const Flow& flow, const SharedPorts& ports, const MeshHosts& hosts) {
  auto shared = ports.find(flow.port);
  if (shared == ports.end()) return false;
  const std::set<cluster::NodeId>& others = shared->second.others;
  return std::any_of(others.begin(), others.end(), [&](const cluster::NodeId& each) {
    auto host = hosts.find(each);
    return host != hosts.end() &&
           (host->second.v4 == flow.answers || host->second.v6 == flow.answers);
  });
}

}  // namespace

bool isStale(const Flow& flow, const SharedPorts& ports, const PortHolders& holders,
             const MeshHosts& hosts) {
  auto shared = ports.find(flow.port);
  if (shared != ports.end() && shared->second.joined.contains({flow.answers, flow.answersAt}))
    return false;
  bool mayGoOn = flow.port.protocol == "tcp" && flow.isAnswered;
  bool isOfTasks = shared != ports.end() && !shared->second.tasks.empty();
  if (isOfTasks && !mayGoOn) return !shared->second.tasks.contains({flow.answers, flow.answersAt});
  if (!isInMesh(flow.answers, hosts)) {
    // One of UDP may go on for ever without an answer.
    return flow.port.protocol == "udp" && shared != ports.end() && !shared->second.here;
  }
  // Whoever comes next by the same port of his own would be sent there, too, and wait in vain.
  if (!flow.isAnswered && !isTarget(flow, ports, hosts)) return true;
  // The host still has the port, but a joined replica serves it at another one.
  if (!mayGoOn && shared != ports.end() && !isTarget(flow, ports, hosts) &&
      std::ranges::count(shared->second.joined, flow.answers, &MeshTarget::address) > 0)
    return true;
  auto present = holders.find(flow.port);
  if (present == holders.end()) return true;
  return std::none_of(present->second.begin(), present->second.end(),
                      [&](const cluster::NodeId& each) {
                        auto host = hosts.find(each);
                        return host != hosts.end() &&
                               (host->second.v4 == flow.answers || host->second.v6 == flow.answers);
                      });
}

void dropFlows(const std::function<bool(const Flow& flow)>& isStale) {
  std::set<overlay::Address> own = overlay::Netlink().addresses();
  std::vector<Note> stale;
  Socket socket = eachNote([&](Note note) {
    std::optional<Flow> flow = flowOf(note.get(), own);
    if (flow && isStale(*flow)) stale.push_back(std::move(note));
  });
  for (const Note& each : stale) {
    int result = deleteByReplyTuple(socket.get(), each.get());
    if (result != -NLE_OBJ_NOTFOUND) check(result, "removal of a conntrack entry");
  }
}

void dropDatagramFlows(const std::set<overlay::Address>& addresses,
                       const std::set<uint16_t>& ports) {
  const std::set<overlay::Address> own =
      ports.empty() ? std::set<overlay::Address>() : overlay::Netlink().addresses();
  std::vector<Note> stale;
  const Socket socket = eachNote([&](Note note) {
    if (nfnl_ct_get_proto(note.get()) == IPPROTO_TCP) return;
    const std::optional<Flow> flow = flowOf(note.get(), own);
    bool isAffected = flow && ports.contains(flow->port.number);
    for (const int direction : {0, 1}) {
      const auto source = overlay::addressOf(nfnl_ct_get_src(note.get(), direction));
      isAffected = isAffected || (source && addresses.contains(*source));
    }
    if (isAffected) stale.push_back(std::move(note));
  });
  for (const Note& each : stale) {
    const bool isUdp = nfnl_ct_get_proto(each.get()) == IPPROTO_UDP;
    // libnl cannot name the entries of every other protocol, and they expire by themselves.
    const int result = isUdp ? deleteByReplyTuple(socket.get(), each.get())
                             : nfnl_ct_del(socket.get(), each.get(), 0);
    if (isUdp && result != -NLE_OBJ_NOTFOUND) check(result, "removal of a conntrack entry");
  }
}

std::optional<overlay::Address> translatedSource(const overlay::Address& client,
                                                 const MeshTarget& server) {
  std::optional<overlay::Address> source;
  eachNote([&](const Note& note) {
    if (overlay::addressOf(nfnl_ct_get_src(note.get(), 0)) == client &&
        overlay::addressOf(nfnl_ct_get_dst(note.get(), 0)) == server.address &&
        nfnl_ct_get_dst_port(note.get(), 0) == server.port)
      source = overlay::addressOf(nfnl_ct_get_dst(note.get(), 1));
  });
  return source;
}

void endConnections(const std::function<bool(const overlay::Address& server)>& isGone) {
  std::vector<Note> ending;
  const Socket socket = eachNote([&](Note note) {
    const std::optional<overlay::Address> server =
        overlay::addressOf(nfnl_ct_get_src(note.get(), 1));
    const uint8_t state = nfnl_ct_get_tcp_state(note.get());
    // A SYN is sent again, and then reaches another server.
    const bool isOpen = state >= TCP_CONNTRACK_SYN_RECV && state <= TCP_CONNTRACK_LAST_ACK;
    if (nfnl_ct_get_proto(note.get()) == IPPROTO_TCP && isOpen && server && isGone(*server))
      ending.push_back(std::move(note));
  });
  const std::set<overlay::Address> own = overlay::Netlink().addresses();
  for (const Note& each : ending) {
    const MeshTarget client{*overlay::addressOf(nfnl_ct_get_src(each.get(), 0)),
                            nfnl_ct_get_src_port(each.get(), 0)};
    const MeshTarget asked{*overlay::addressOf(nfnl_ct_get_dst(each.get(), 0)),
                           nfnl_ct_get_dst_port(each.get(), 0)};
    if (own.contains(client.address)) {
      abortSocket(client, asked);
    } else if (own.contains(asked.address) && deleteByReplyTuple(socket.get(), each.get()) >= 0) {
      provokeReset(client, asked);
    }
  }
}

}  // namespace ingress
