#include "operations/zones/dns_message.h"

#include <ldns/ldns.h>

#include <algorithm>
#include <memory>

#include "base/api_error.h"
#include "base/base64.h"
#include "base/text.h"
#include "base/text_file.h"
#include "labels/text.h"

namespace zones {
namespace {

template <class T, auto release>
using Owned = std::unique_ptr<T, std::integral_constant<decltype(release), release>>;
using Packet = Owned<ldns_pkt, ldns_pkt_free>;
using Rdf = Owned<ldns_rdf, ldns_rdf_deep_free>;

constexpr uint16_t fudgeSeconds = 300;
constexpr size_t macField = 3, errorField = 5, tsigFields = 7;  // of a TSIG record

[[noreturn]] void failDns(const std::string& why) {
  throw base::ApiError(502, why);
}

std::string takeText(char* text) {
  const Owned<char, free> owned(text);
  return text ? text : "";
}

std::string bytesOf(const ldns_rdf* field) {
  return {reinterpret_cast<const char*>(ldns_rdf_data(field)), ldns_rdf_size(field)};
}

std::string nameOf(const ldns_rdf* field) {
  std::string name = base::lowered(takeText(ldns_rdf2str(field)));
  if (name.ends_with('.')) name.pop_back();
  return name;
}

RecordSets recordsIn(const ldns_rr_list* section) {
  RecordSets records;
  for (size_t index = 0; index < ldns_rr_list_rr_count(section); index++) {
    const ldns_rr* record = ldns_rr_list_rr(section, index);
    const std::string type = takeText(ldns_rr_type2str(ldns_rr_get_type(record)));
    if (type == "RRSIG" || type == "NSEC") continue;  // they may stand beside a CNAME
    std::string value = foreignValue;
    if (ldns_rr_rd_count(record) == 1) {
      const ldns_rdf* field = ldns_rr_rdf(record, 0);
      if (type == "TXT" && ldns_rdf_size(field) > 0) value = bytesOf(field).substr(1);
      if (type == "A" || type == "AAAA" || type == "CNAME" || type == "NS") value = nameOf(field);
    }
    records.push_back({nameOf(ldns_rr_owner(record)), type, ldns_rr_ttl(record), {value}});
  }
  return records;
}

// Without a value, the record has no data.
void push(ldns_pkt* packet, ldns_pkt_section section, const RecordSet& set, ldns_rr_class meaning,
          const std::string* value = nullptr) {
  Owned<ldns_rr, ldns_rr_free> record(ldns_rr_new());
  const ldns_rr_type type = ldns_get_rr_type_by_name(set.type.c_str());
  ldns_rr_set_owner(record.get(), ldns_dname_new_frm_str(set.name.c_str()));
  ldns_rr_set_type(record.get(), type);
  ldns_rr_set_class(record.get(), meaning);
  ldns_rr_set_ttl(record.get(), value && section == LDNS_SECTION_AUTHORITY ? set.ttl : 0);
  ldns_rr_set_question(record.get(), section == LDNS_SECTION_QUESTION);
  ldns_rdf* field =
      value ? ldns_rdf_new_frm_str(ldns_rr_descriptor_field_type(ldns_rr_descript(type), 0),
                                   value->c_str())
            : nullptr;
  if (field) ldns_rr_push_rdf(record.get(), field);
  if (!ldns_rr_owner(record.get()) || (value && !field))
    failDns("invalid record " + labels::shown(set.name));
  ldns_pkt_push_rr(packet, section, record.release());
}

void pushChange(ldns_pkt* packet, const Change& change) {
  constexpr ldns_pkt_section prerequisites = LDNS_SECTION_ANSWER, updates = LDNS_SECTION_AUTHORITY;
  const auto existed = [&change](const std::string& name, const std::string& type) {
    return std::ranges::any_of(change.before, [&](const RecordSet& each) {
      return each.name == name && each.type == type;
    });
  };
  for (const RecordSet& set : change.before) {
    for (const std::string& value : set.values)
      push(packet, prerequisites, set, LDNS_RR_CLASS_IN, &value);
    if (!std::ranges::contains(change.after, set)) push(packet, updates, set, LDNS_RR_CLASS_ANY);
  }
  for (const RecordSet& set : change.after) {
    if (std::ranges::contains(change.before, set)) continue;
    // A server silently ignores a record that would stand beside a CNAME.
    for (const std::string& type : set.type == "TXT"
                                       ? std::set<std::string>{"TXT", "CNAME"}
                                       : std::set<std::string>{"A", "AAAA", "CNAME"}) {
      if (!existed(set.name, type))
        push(packet, prerequisites, {set.name, type}, LDNS_RR_CLASS_NONE);
    }
    for (const std::string& value : set.values)
      push(packet, updates, set, LDNS_RR_CLASS_IN, &value);
  }
}

// Returns the message and its MAC.
std::pair<std::string, std::string> signedMessage(ldns_pkt* packet,
                                                  const std::optional<TsigKey>& key) {
  ldns_pkt_set_random_id(packet);
  if (key && ldns_pkt_tsig_sign(packet, key->name.c_str(), key->secret.c_str(), fudgeSeconds,
                                (key->algorithm + ".").c_str(), nullptr) != LDNS_STATUS_OK)
    failDns("cannot sign with the TSIG key; use one with the algorithm hmac-sha256 or hmac-sha512");
  uint8_t* bytes = nullptr;
  size_t size = 0;
  const ldns_status status = ldns_pkt2wire(&bytes, packet, &size);
  const Owned<uint8_t, free> owned(bytes);
  if (status != LDNS_STATUS_OK || size > UINT16_MAX)
    failDns("the request is too large for a DNS message");
  return {std::string(reinterpret_cast<char*>(bytes), size),
          key ? bytesOf(ldns_rr_rdf(ldns_pkt_tsig(packet), macField)) : ""};
}

std::vector<std::string> keyWords(std::string_view text) {
  text = base::utf8Text(text, "the TSIG key");
  std::vector<std::string> words;
  for (const labels::Part& line : labels::parts(text, '\n')) {
    if (line.text.starts_with('#') || line.text.starts_with("// ")) continue;
    std::string rest(line.text);
    std::ranges::replace_if(
        rest, [](char each) { return std::string_view("\t\"';:{}").contains(each); }, ' ');
    for (const labels::Part& word : labels::parts(rest, ' ')) {
      if (!word.text.empty()) words.emplace_back(word.text);
    }
  }
  return words;
}

}  // namespace

TsigKey parseTsigKey(std::string_view text) {
  const std::vector<std::string> words = keyWords(text);
  TsigKey key;
  if (words.size() == 2) key = {words[0], "hmac-sha256", words[1]};
  if (words.size() == 3) key = {words[1], words[0], words[2]};
  // BIND has "key NAME", and Knot "key - id NAME". Two fields follow, in any order.
  if ((words.size() == 6 || words.size() == 8) && words[0] == "key") {
    const size_t first = words.size() - 4;
    std::map<std::string, std::string> fields{{words[first], words[first + 1]},
                                              {words[first + 2], words[first + 3]}};
    key = {words[first - 1], fields["algorithm"], fields["secret"]};
  }
  if (!Rdf(ldns_dname_new_frm_str(key.name.c_str())) ||
      base::fromBase64(key.secret).value_or("").empty())
    throw base::ApiError(400,
                         "the secret is not a TSIG key; store the output of tsig-keygen or keymgr "
                         "-t, or ALGORITHM:NAME:SECRET");
  key.algorithm = base::lowered(key.algorithm);
  if (key.algorithm == "hmac-md5") key.algorithm += ".sig-alg.reg.int";
  return key;
}

DnsExchange DnsExchange::query(const std::string& name, const char* type,
                               const std::optional<TsigKey>& key) {
  const Packet packet(ldns_pkt_new());
  ldns_pkt_set_rd(packet.get(), !key);
  push(packet.get(), LDNS_SECTION_QUESTION, {name, type}, LDNS_RR_CLASS_IN);
  auto [request, mac] = signedMessage(packet.get(), key);
  return {std::move(request), std::move(mac), key};
}

DnsExchange DnsExchange::update(const std::string& zone, std::span<const Change> changes,
                                const TsigKey& key) {
  const Packet packet(ldns_pkt_new());
  ldns_pkt_set_opcode(packet.get(), LDNS_PACKET_UPDATE);
  push(packet.get(), LDNS_SECTION_QUESTION, {zone, "SOA"}, LDNS_RR_CLASS_IN);
  for (const Change& each : changes) pushChange(packet.get(), each);
  auto [request, mac] = signedMessage(packet.get(), key);
  return {std::move(request), std::move(mac), key};
}

DnsResponse DnsExchange::read(std::string_view message) {
  const auto* bytes = reinterpret_cast<const uint8_t*>(message.data());
  ldns_pkt* parsed = nullptr;
  if (ldns_wire2pkt(&parsed, bytes, message.size()) != LDNS_STATUS_OK)
    failDns("its response is not a DNS message");
  const Packet packet(parsed);
  if (!ldns_pkt_qr(parsed) || message.substr(0, 2) != request_.substr(0, 2))
    failDns("its response belongs to another request");
  const std::string code = takeText(ldns_pkt_rcode2str(ldns_pkt_get_rcode(parsed)));
  if (key_) {
    constexpr uint16_t badTime = 18;
    ldns_rr* tsig = ldns_pkt_tsig(parsed);
    if (!tsig || ldns_rr_rd_count(tsig) != tsigFields)
      failDns("it responded " + code +
              " without a signature; check that it serves the zone and has the key");
    if (const uint16_t error = ldns_rdf2native_int16(ldns_rr_rdf(tsig, errorField)))
      failDns(error == badTime ? "it rejected the signature's time; synchronize the clocks"
                               : "it rejected the TSIG key; check the key's name, algorithm and "
                                 "secret, and that it may update the zone");
    const Rdf previous(ldns_rdf_new_frm_data(LDNS_RDF_TYPE_INT16_DATA, mac_.size(), mac_.data()));
    const bool isValid =
        ldns_pkt_tsig_verify_next(parsed, bytes, message.size(), key_->name.c_str(),
                                  key_->secret.c_str(), previous.get(), hasRead_);
    ldns_pkt_set_tsig(parsed, tsig);  // ldns detaches it on some failures
    if (!isValid) failDns("its response has an invalid signature");
    mac_ = bytesOf(ldns_rr_rdf(tsig, macField));
  }
  hasRead_ = true;
  return {code, ldns_pkt_aa(parsed), recordsIn(ldns_pkt_answer(parsed)),
          recordsIn(ldns_pkt_additional(parsed))};
}

}  // namespace zones
