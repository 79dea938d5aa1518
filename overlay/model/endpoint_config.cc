#include "overlay/model/endpoint_config.h"

#include "base/json.h"
#include "cluster/catalog/network_record.h"

namespace overlay {
namespace {

std::optional<Address> addressIn(const rapidjson::Value& ipam, const char* name, bool& isWrong) {
  std::string_view text = base::text(ipam, name);
  std::optional<Address> address = Address::parse(text);
  if (!text.empty() && !address) isWrong = true;
  return address;
}

}  // namespace

AskedAddresses askedAddresses(std::string_view endpoint) {
  AskedAddresses asked;
  const rapidjson::Document json = base::parseJson(endpoint);
  const rapidjson::Value* ipam = base::member(json, "IPAMConfig");
  if (!ipam || !ipam->IsObject()) return asked;
  asked.v4 = addressIn(*ipam, "IPv4Address", asked.isWrong);
  asked.v6 = addressIn(*ipam, "IPv6Address", asked.isWrong);
  return asked;
}

bool isPartOf(std::string_view inspection, std::string_view id) {
  const rapidjson::Document json = base::parseJson(inspection);
  const rapidjson::Value* labels = base::member(json, "Labels");
  return labels && base::text(*labels, catalog::networkPartLabel.data()) == id;
}

}  // namespace overlay
