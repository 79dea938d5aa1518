#pragma once

// Messages of the domain name system (RFC 1035, EDNS by RFC 6891), read and written with ldns.
// Pure.
//
// Names are texts in lower case without the dot at their end. In an answer they are written as they
// were asked, letter by letter: who asks may have mixed their case, to know the answer by it.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "overlay/model/address.h"

struct ldns_struct_pkt;

namespace dns {

struct FreePacket {
  void operator()(ldns_struct_pkt* packet) const;
};
using Packet = std::unique_ptr<ldns_struct_pkt, FreePacket>;

// Types of records, and codes of answers (IANA, "Domain Name System (DNS) Parameters").
enum Type : uint16_t { typeA = 1, typePtr = 12, typeAaaa = 28, typeSrv = 33, typeAny = 255 };
enum Code : uint8_t {
  noError = 0,
  formatError = 1,
  serverFailure = 2,
  noSuchName = 3,
  notImplemented = 4
};

// The most bytes of a message over TCP, and over UDP for who does not ask for more.
constexpr size_t maxMessage = 65'535, usualRoom = 512;

struct Query {
  std::string name;
  uint16_t type = 0;
  size_t room = usualRoom;  // what an answer by UDP may have
  Packet packet;
};
// Nothing for what is none that can be answered with records; see refusal().
std::optional<Query> readQuery(std::string_view message);
// The answer to such a one; empty if it is no question at all, which is left without answer.
std::string refusal(std::string_view message);

// What we say of a name that is ours.
struct Answer {
  Code code = noError;
  std::vector<overlay::Address> addresses;  // all of the type that is asked for
  std::vector<std::string> names;           // to a question for an address's names
  struct Service {
    uint16_t port = 0;
    std::string host;
  };
  std::vector<Service> services = {};  // to one for a service's hosts (RFC 2782)
  // Another name that it stands for, of which other servers tell: there is no more to say of it.
  std::string elsewhere = {};
};
// It may be remembered for a second. What does not fit into `room` bytes is left out, and said to
// be.
std::string write(const Query& query, const Answer& answer, size_t room);
// As we answer a question that we could have nobody answer.
std::string write(const Query& query, Code code);

// ---- what other servers say

// The same question, for another server, which is to answer to `id`.
std::string questionFor(const Query& query, uint16_t id);
// What is asked of one name for another. Nothing if that is no name.
std::optional<Query> sameOf(const Query& query, const std::string& name);
// Questions of one key have the same answer.
std::string keyOf(const Query& query);

struct Reply {
  Packet packet;
  uint32_t seconds = 0;  // for which it may be remembered (RFC 2308, section 5)
};
// Nothing for what is no answer to this question.
std::optional<Reply> readReply(std::string_view message, const Query& query);
// The reply for whoever asked `query`; it came `age` seconds ago. If it tells of another name, the
// one that was asked for is said to stand for that (CNAME).
std::string write(const Query& query, const Reply& reply, uint32_t age, size_t room);

// The address that a name like 5.0.1.10.in-addr.arpa or one below ip6.arpa asks for.
std::optional<overlay::Address> addressOf(std::string_view name);

// What a name like _http._tcp.web asks for: the port that the service has by custom, or
// _8080._tcp.web the one that it names.
struct AskedService {
  uint16_t port = 0;  // 0: it is no such name
  std::string_view name;
};
AskedService serviceIn(std::string_view name);

}  // namespace dns
