#pragma once

// The body of POST /networks/create, for networks that are to span. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "overlay/model/network.h"

namespace overlay {

// What engines have from the beginning, and refuse to make.
bool isPredefined(std::string_view name);

// A client's label: with the value "local" the network stays on the host that is asked.
constexpr std::string_view scopeLabel = "io.drover.network.scope";

// What is asked for, without id, time and all that says how it spans; a pool that is not asked for
// is not there. Nothing if it is not to span, or not understood: then it is for an engine to make,
// or to refuse. `body` as base::readAsGo() gives it.
std::optional<Network> askedNetwork(std::string_view body);

// Returns why a network with these options has to stay on one node, or an empty string.
std::string whyNotSpanning(const Network& network);

// Whether the request asks for encryption, or against it: --opt encrypted.
std::optional<bool> askedEncryption(const Network& network);

}  // namespace overlay
