#pragma once

// The parts of the allow-list that several requests share. Internal to this folder.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "access/allowlist/schema.h"

namespace allowlist {

// containers.cc
const Shape& containerShape();
std::vector<Field> configFields();

// host_config.cc
const Shape& hostConfigShape();
std::vector<Field> updatableFields();
// "NET_ADMIN" for "cap_net_admin".
std::string capabilityName(std::string_view given);

// storage.cc
std::vector<Field> storageFields();
Shape volumeShape();
void checkHostPath(Check& check, std::string_view path, bool isReadOnly);
void checkVolumeName(Check& check, std::string_view name);
void checkVolumeDriver(Check& check, const rapidjson::Value& name);
// Whether it matches [a-zA-Z0-9][a-zA-Z0-9_.-]*.
bool isObjectName(std::string_view name);

// networks.cc
Shape endpointShape();
Shape networkShape();
Shape portBindingsShape();
void checkNetworkName(Check& check, std::string_view name);
void referToLinked(Check& check, std::string_view name);
void checkLink(Check& check, const rapidjson::Value& link);
void checkHostPorts(Check& check, uint64_t first, uint64_t last);

// labels.cc
Shape labelsShape();
void checkLabelMap(Check& check, const std::map<std::string, std::string>& given);

// routes.cc
void checkRouteLabel(Check& check, std::string_view lowerKey, std::string_view value);
void checkRouteTargets(Check& check, const std::map<std::string, std::string>& given);
void checkBalancerPorts(Check& check, const rapidjson::Value& container);

}  // namespace allowlist
