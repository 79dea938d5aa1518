#include "dns/message.h"

// ldns uses this name, which <netinet/icmp6.h> defines in an earlier file of the unit.
#undef rr_type
#include <ldns/ldns.h>
#include <netdb.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cstdlib>
#include <initializer_list>

namespace dns {
namespace {

constexpr uint32_t ourSeconds = 1;
constexpr size_t headSize = 12;
// What gets through everywhere in one piece (DNS flag day 2020).
constexpr uint16_t ourRoom = 1232;
constexpr uint32_t failureSeconds = 2, longestSeconds = 3600;

template <class T, void (*end)(T*)>
struct Ender {
  void operator()(T* object) const { end(object); }
};
using Name = std::unique_ptr<ldns_rdf, Ender<ldns_rdf, ldns_rdf_deep_free>>;

struct Free {
  void operator()(void* memory) const { std::free(memory); }
};

const uint8_t* bytesOf(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

Packet parse(std::string_view message) {
  ldns_pkt* parsed = nullptr;
  if (ldns_wire2pkt(&parsed, bytesOf(message), message.size()) != LDNS_STATUS_OK) return nullptr;
  return Packet(parsed);
}

std::string wireOf(const ldns_pkt* packet) {
  // ldns_pkt2wire() begins with 64 KiB, and to compress one name costs more than it saves.
  std::unique_ptr<ldns_buffer, Ender<ldns_buffer, ldns_buffer_free>> buffer(
      ldns_buffer_new(usualRoom));
  if (!buffer) return {};
  auto written = [&] {
    return std::string(reinterpret_cast<const char*>(ldns_buffer_begin(buffer.get())),
                       ldns_buffer_position(buffer.get()));
  };
  bool isShort = ldns_pkt_ancount(packet) <= 1 &&
                 ldns_pkt2buffer_wire_compress(buffer.get(), packet, nullptr) == LDNS_STATUS_OK &&
                 ldns_buffer_position(buffer.get()) <= usualRoom;
  if (isShort) return written();
  ldns_buffer_clear(buffer.get());
  return ldns_pkt2buffer_wire(buffer.get(), packet) == LDNS_STATUS_OK ? written() : std::string();
}

// Its labels with a dot behind each, unless one needs escapes: ldns calls printf for each letter.
std::optional<std::string> plainTextOf(const ldns_rdf* name) {
  std::string_view wire(reinterpret_cast<const char*>(ldns_rdf_data(name)), ldns_rdf_size(name));
  auto isPlain = [](unsigned char each) {
    return std::isalnum(each) || each == '-' || each == '_';
  };
  std::string text;
  while (!wire.empty() && wire.front() != 0) {
    std::string_view label = wire.substr(1, static_cast<uint8_t>(wire.front()));
    if (!std::all_of(label.begin(), label.end(), isPlain)) return std::nullopt;
    text.append(label).push_back('.');
    wire.remove_prefix(label.size() + 1);
  }
  return text;
}

// As text in lower case, without the dot at its end.
std::string textOf(const ldns_rdf* name) {
  std::optional<std::string> plain = plainTextOf(name);
  std::unique_ptr<char, Free> given(plain ? nullptr : ldns_rdf2str(name));
  std::string text = given ? given.get() : std::move(plain).value_or("");
  if (text.ends_with('.')) text.pop_back();
  for (char& each : text) {
    if (each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
  }
  return text;
}

const ldns_rr* questionOf(const ldns_pkt* packet) {
  return ldns_rr_list_rr(ldns_pkt_question(packet), 0);
}

// An answer without records, to this question.
Packet answerTo(const Query& query, Code code, bool isOurs) {
  Packet answer(ldns_pkt_new());
  const ldns_pkt* asked = query.packet.get();
  ldns_pkt_set_id(answer.get(), ldns_pkt_id(asked));
  ldns_pkt_set_qr(answer.get(), true);
  ldns_pkt_set_aa(answer.get(), isOurs);
  ldns_pkt_set_rd(answer.get(), ldns_pkt_rd(asked));
  ldns_pkt_set_ra(answer.get(), true);
  ldns_pkt_set_rcode(answer.get(), code);
  if (ldns_pkt_edns(asked)) ldns_pkt_set_edns_udp_size(answer.get(), ourRoom);
  ldns_pkt_push_rr(answer.get(), LDNS_SECTION_QUESTION, ldns_rr_clone(questionOf(asked)));
  return answer;
}

ldns_rr* recordFor(const Query& query, ldns_rr_type type, std::initializer_list<ldns_rdf*> data) {
  ldns_rr* record = ldns_rr_new();
  ldns_rr_set_owner(record, ldns_rdf_clone(ldns_rr_owner(questionOf(query.packet.get()))));
  ldns_rr_set_type(record, type);
  ldns_rr_set_class(record, LDNS_RR_CLASS_IN);
  ldns_rr_set_ttl(record, ourSeconds);
  for (ldns_rdf* each : data) ldns_rr_push_rdf(record, each);
  return record;
}

ldns_rdf* dataOf(const overlay::Address& address) {
  std::array<uint8_t, 16> bytes{};
  size_t size = static_cast<size_t>(address.bits / 8);
  for (size_t i = 0; i < size; i++)
    bytes[i] = static_cast<uint8_t>(address.number >> (address.bits - 8 * (i + 1)));
  ldns_rdf_type type = address.bits == 32 ? LDNS_RDF_TYPE_A : LDNS_RDF_TYPE_AAAA;
  return ldns_rdf_new_frm_data(type, size, bytes.data());
}

// Says for how long it may be remembered that there is nothing.
void addAuthority(ldns_pkt* answer) {
  static const std::unique_ptr<ldns_rr, Ender<ldns_rr, ldns_rr_free>> authority([] {
    ldns_rr* record = nullptr;
    ldns_rr_new_frm_str(&record, "drover.internal. 1 IN SOA drover.internal. . 1 60 60 60 1", 0,
                        nullptr, nullptr);
    return record;
  }());
  if (authority) ldns_pkt_push_rr(answer, LDNS_SECTION_AUTHORITY, ldns_rr_clone(authority.get()));
}

void drop(ldns_pkt* packet, ldns_pkt_section section, ldns_rr_list* records, size_t kept) {
  while (ldns_rr_list_rr_count(records) > kept) ldns_rr_free(ldns_rr_list_pop_rr(records));
  ldns_pkt_set_section_count(packet, section, static_cast<uint16_t>(kept));
}

// In as many bytes at most: what is beyond is left out, and it says that there is more.
std::string fitting(ldns_pkt* packet, size_t room) {
  std::string wire = wireOf(packet);
  if (wire.size() <= room) return wire;
  ldns_pkt_set_tc(packet, true);
  drop(packet, LDNS_SECTION_ADDITIONAL, ldns_pkt_additional(packet), 0);
  drop(packet, LDNS_SECTION_AUTHORITY, ldns_pkt_authority(packet), 0);
  while (size_t count = ldns_pkt_ancount(packet)) {
    wire = wireOf(packet);
    if (wire.size() <= room) return wire;
    // Records are of about the same size.
    drop(packet, LDNS_SECTION_ANSWER, ldns_pkt_answer(packet),
         std::min(count - 1, count * room / wire.size()));
  }
  return wireOf(packet);
}

// The most frequent response, written directly: ldns allocates memory for every field.
std::string addressResponse(const Query& query, const std::vector<overlay::Address>& addresses) {
  constexpr unsigned authoritativeResponse = 0x8480, recursionDesired = 0x0100;
  constexpr unsigned pointerToQuestion = 0xc000 | headSize;
  const ldns_pkt* asked = query.packet.get();
  const ldns_rdf* name = ldns_rr_owner(questionOf(asked));
  const bool hasEdns = ldns_pkt_edns(asked);
  std::string wire;
  wire.reserve(usualRoom);
  const auto put = [&wire](std::initializer_list<size_t> words) {
    for (const size_t each : words) {
      wire.push_back(static_cast<char>(each >> 8));
      wire.push_back(static_cast<char>(each));
    }
  };
  put({ldns_pkt_id(asked), authoritativeResponse | (ldns_pkt_rd(asked) ? recursionDesired : 0)});
  put({1, addresses.size(), 0, hasEdns});
  wire.append(reinterpret_cast<const char*>(ldns_rdf_data(name)), ldns_rdf_size(name));
  put({query.type, LDNS_RR_CLASS_IN});
  for (const overlay::Address& each : addresses) {
    put({pointerToQuestion, each.bits == 32 ? typeA : typeAaaa, LDNS_RR_CLASS_IN, 0, ourSeconds,
         static_cast<size_t>(each.bits / 8)});
    for (int shift = each.bits - 16; shift >= 0; shift -= 16)
      put({static_cast<uint16_t>(each.number >> shift)});
  }
  if (hasEdns) {
    wire.push_back(0);
    put({LDNS_RR_TYPE_OPT, ourRoom, 0, 0, 0});
  }
  return wire;
}

uint32_t secondsOf(const ldns_pkt* packet) {
  ldns_pkt_rcode code = ldns_pkt_get_rcode(packet);
  if (code != LDNS_RCODE_NOERROR && code != LDNS_RCODE_NXDOMAIN) return failureSeconds;
  uint32_t least = longestSeconds;
  const ldns_rr_list* answers = ldns_pkt_answer(packet);
  for (size_t i = 0; i < ldns_rr_list_rr_count(answers); i++)
    least = std::min(least, ldns_rr_ttl(ldns_rr_list_rr(answers, i)));
  if (ldns_rr_list_rr_count(answers) > 0) return least;
  // Of nothing the SOA tells, of which its last number counts as well.
  const ldns_rr_list* authority = ldns_pkt_authority(packet);
  for (size_t i = 0; i < ldns_rr_list_rr_count(authority); i++) {
    const ldns_rr* each = ldns_rr_list_rr(authority, i);
    const ldns_rdf* minimum =
        ldns_rr_get_type(each) == LDNS_RR_TYPE_SOA ? ldns_rr_rdf(each, 6) : nullptr;
    if (minimum) return std::min({least, ldns_rr_ttl(each), ldns_rdf2native_int32(minimum)});
  }
  return 0;
}

}  // namespace

void FreePacket::operator()(ldns_struct_pkt* packet) const {
  ldns_pkt_free(packet);
}

std::optional<Query> readQuery(std::string_view message) {
  Query query;
  query.packet = parse(message);
  const ldns_pkt* packet = query.packet.get();
  if (!packet || ldns_pkt_qr(packet) || ldns_pkt_get_opcode(packet) != LDNS_PACKET_QUERY ||
      ldns_pkt_qdcount(packet) != 1)
    return std::nullopt;
  const ldns_rr* question = questionOf(packet);
  query.type = static_cast<uint16_t>(ldns_rr_get_type(question));
  bool isTransfer = query.type == LDNS_RR_TYPE_AXFR || query.type == LDNS_RR_TYPE_IXFR;
  if (isTransfer || ldns_rr_get_class(question) != LDNS_RR_CLASS_IN) return std::nullopt;
  query.name = textOf(ldns_rr_owner(question));
  if (ldns_pkt_edns(packet))
    query.room = std::clamp<size_t>(ldns_pkt_edns_udp_size(packet), usualRoom, ourRoom);
  return query;
}

std::string refusal(std::string_view message) {
  constexpr uint8_t isAnswer = 0x80, kept = 0x79;  // kept are the operation and RD
  if (message.size() < headSize || (bytesOf(message)[2] & isAnswer)) return {};
  std::string head(headSize, '\0');
  head[0] = message[0];
  head[1] = message[1];
  head[2] = static_cast<char>((bytesOf(message)[2] & kept) | isAnswer);
  head[3] = static_cast<char>(parse(message) ? notImplemented : formatError);
  return head;
}

std::string write(const Query& query, const Answer& answer, size_t room) {
  if (answer.code == noError && !answer.addresses.empty() && answer.names.empty() &&
      answer.services.empty()) {
    std::string wire = addressResponse(query, answer.addresses);
    if (wire.size() <= room) return wire;
  }
  Packet packet = answerTo(query, answer.code, true);
  for (const overlay::Address& each : answer.addresses) {
    ldns_rr_type type = each.bits == 32 ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA;
    ldns_pkt_push_rr(packet.get(), LDNS_SECTION_ANSWER, recordFor(query, type, {dataOf(each)}));
  }
  for (const std::string& each : answer.names) {
    if (ldns_rdf* name = ldns_dname_new_frm_str((each + ".").c_str()))
      ldns_pkt_push_rr(packet.get(), LDNS_SECTION_ANSWER,
                       recordFor(query, LDNS_RR_TYPE_PTR, {name}));
  }
  for (const Answer::Service& each : answer.services) {
    auto number = [](uint16_t value) { return ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, value); };
    // All are asked alike: priority and weight are 0.
    if (ldns_rdf* host = ldns_dname_new_frm_str((each.host + ".").c_str()))
      ldns_pkt_push_rr(
          packet.get(), LDNS_SECTION_ANSWER,
          recordFor(query, LDNS_RR_TYPE_SRV, {number(0), number(0), number(each.port), host}));
  }
  if (ldns_pkt_ancount(packet.get()) == 0) addAuthority(packet.get());
  return fitting(packet.get(), room);
}

std::string write(const Query& query, Code code) {
  return wireOf(answerTo(query, code, false).get());
}

std::string questionFor(const Query& query, uint16_t id) {
  const ldns_pkt* asked = query.packet.get();
  Packet packet(ldns_pkt_new());
  ldns_pkt_set_id(packet.get(), id);
  ldns_pkt_set_rd(packet.get(), true);
  ldns_pkt_set_cd(packet.get(), ldns_pkt_cd(asked));
  ldns_pkt_set_edns_udp_size(packet.get(), ourRoom);
  ldns_pkt_set_edns_do(packet.get(), ldns_pkt_edns(asked) && ldns_pkt_edns_do(asked));
  ldns_pkt_push_rr(packet.get(), LDNS_SECTION_QUESTION, ldns_rr_clone(questionOf(asked)));
  return wireOf(packet.get());
}

std::optional<Query> sameOf(const Query& query, const std::string& name) {
  ldns_rdf* owner = ldns_dname_new_frm_str((name + ".").c_str());
  if (!owner) return std::nullopt;
  Query same;
  same.packet = Packet(ldns_pkt_clone(query.packet.get()));
  ldns_rr* question = ldns_rr_list_rr(ldns_pkt_question(same.packet.get()), 0);
  ldns_rdf_deep_free(ldns_rr_owner(question));
  ldns_rr_set_owner(question, owner);
  same.name = textOf(owner);
  same.type = query.type;
  same.room = query.room;
  return same;
}

std::string keyOf(const Query& query) {
  const ldns_pkt* asked = query.packet.get();
  bool wantsProof = ldns_pkt_edns(asked) && ldns_pkt_edns_do(asked);
  std::string key = query.name;
  return key.append(" ")
      .append(std::to_string(query.type))
      .append(wantsProof ? "+" : "")
      .append(ldns_pkt_cd(asked) ? "!" : "");
}

std::optional<Reply> readReply(std::string_view message, const Query& query) {
  Reply reply{parse(message)};
  const ldns_pkt* packet = reply.packet.get();
  if (!packet || !ldns_pkt_qr(packet) || ldns_pkt_qdcount(packet) != 1) return std::nullopt;
  const ldns_rr* question = questionOf(packet);
  bool isSame = textOf(ldns_rr_owner(question)) == query.name &&
                ldns_rr_get_type(question) == static_cast<ldns_rr_type>(query.type);
  if (!isSame) return std::nullopt;
  reply.seconds = secondsOf(packet);
  return reply;
}

std::string write(const Query& query, const Reply& reply, uint32_t age, size_t room) {
  const ldns_pkt* given = reply.packet.get();
  auto code = static_cast<Code>(ldns_pkt_get_rcode(given));
  Packet packet = answerTo(query, code, false);
  ldns_pkt_set_ad(packet.get(), ldns_pkt_ad(given));
  const ldns_rdf* name = ldns_rr_owner(questionOf(given));
  if (textOf(name) != query.name)
    ldns_pkt_push_rr(packet.get(), LDNS_SECTION_ANSWER,
                     recordFor(query, LDNS_RR_TYPE_CNAME, {ldns_rdf_clone(name)}));
  for (ldns_pkt_section section :
       {LDNS_SECTION_ANSWER, LDNS_SECTION_AUTHORITY, LDNS_SECTION_ADDITIONAL}) {
    ldns_rr_list* records = ldns_pkt_get_section_clone(given, section);
    for (size_t i = 0; i < ldns_rr_list_rr_count(records); i++) {
      ldns_rr* each = ldns_rr_list_rr(records, i);
      uint32_t left = ldns_rr_ttl(each);
      ldns_rr_set_ttl(each, left > age ? left - age : 0);
      ldns_pkt_push_rr(packet.get(), section, each);
    }
    ldns_rr_list_free(records);
  }
  return fitting(packet.get(), room);
}

AskedService serviceIn(std::string_view name) {
  size_t dot = name.find('.'), second = dot == name.npos ? dot : name.find('.', dot + 1);
  if (!name.starts_with('_') || second == name.npos) return {};
  std::string service(name.substr(1, dot - 1)), protocol(name.substr(dot + 1, second - dot - 1));
  if (protocol != "_tcp" && protocol != "_udp") return {};
  uint16_t port = 0;
  const char* last = service.data() + service.size();
  auto [end, error] = std::from_chars(service.data(), last, port);
  if (error != std::errc() || end != last) {
    const servent* known = ::getservbyname(service.c_str(), protocol.c_str() + 1);
    port = known ? ntohs(static_cast<uint16_t>(known->s_port)) : 0;
  }
  return {port, name.substr(second + 1)};
}

std::optional<overlay::Address> addressOf(std::string_view name) {
  constexpr std::string_view v4 = ".in-addr.arpa", v6 = ".ip6.arpa";
  bool isV4 = name.ends_with(v4);
  if (!isV4 && !name.ends_with(v6)) return std::nullopt;
  name.remove_suffix(isV4 ? v4.size() : v6.size());
  overlay::Address address{isV4 ? 32 : 128};
  int bits = isV4 ? 8 : 4, parts = 0;
  // From the last part to the first, which is the lowest.
  for (size_t end = name.size(), dot = 0; dot != name.npos; end = dot) {
    dot = end == 0 ? name.npos : name.rfind('.', end - 1);
    size_t begin = dot == name.npos ? 0 : dot + 1;
    unsigned part = 0;
    auto [stopped, error] =
        std::from_chars(name.data() + begin, name.data() + end, part, isV4 ? 10 : 16);
    bool isPart = error == std::errc() && stopped == name.data() + end && part < 1U << bits;
    if (!isPart || ++parts * bits > address.bits) return std::nullopt;
    address.number = address.number << bits | part;
  }
  if (parts * bits != address.bits) return std::nullopt;
  return address;
}

}  // namespace dns
