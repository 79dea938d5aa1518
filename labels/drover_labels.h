#pragma once

// Readers of the io.drover.* labels of a container; keys.cc says which reads what.

#include "labels/keys.h"

namespace labels::drover {

void readConstraint(Reading& reading);
void readSoftConstraint(Reading& reading);
void readAffinity(Reading& reading);
void readSoftAffinity(Reading& reading);
void readNode(Reading& reading);
void readWhitelist(Reading& reading);
void readStrategy(Reading& reading);
void readSpreadBy(Reading& reading);
void readMaxPerNode(Reading& reading);
void readReserve(Reading& reading);
void readBind(Reading& reading);
void readSocket(Reading& reading);
void readPlacement(Reading& reading);
void readSidekicks(Reading& reading);
void readGlobal(Reading& reading);
void readReschedule(Reading& reading);
void readFence(Reading& reading);
void readVolumes(Reading& reading);
void readRebalance(Reading& reading);
void readProtection(Reading& reading);
void readExplain(Reading& reading);
void readLinkEnvironment(Reading& reading);
void readNetwork(Reading& reading);
void readNamesUnhealthy(Reading& reading);
void readAliasOf(Reading& reading);
void readExternal(Reading& reading);
void readPublish(Reading& reading);
void readPublishPrefer(Reading& reading);
void readPublishSource(Reading& reading);
void readPublishBalance(Reading& reading);
void readHostConfig(Reading& reading);
void readDependsOn(Reading& reading);
void readAutoscale(Reading& reading);
void readScale(Reading& reading);
void readCanary(Reading& reading);
// How deep an object in a label may be nested.
constexpr size_t maxMetadataDepth = 32;
void readMetadata(Reading& reading);

}  // namespace labels::drover
