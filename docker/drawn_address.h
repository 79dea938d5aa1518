#pragma once

// Addresses that the cluster draws for a container, as its engine gets them: as if the client had
// asked for them, so that they stay the same over restarts. A mark among the endpoint's DriverOpts,
// which engines keep and do not look at, tells them from those that a client asks for. They are not
// shown, and a container that is made again elsewhere gets others. JSON of EndpointSettings; pure.

#include <string>
#include <string_view>

namespace docker {

// With these addresses, of which the second may be empty, as if the client had asked for them.
std::string withAddress(std::string_view endpoint, const std::string& v4, const std::string& v6);
// The same with the mark.
std::string withDrawnAddress(std::string_view endpoint, const std::string& v4,
                             const std::string& v6);
// The same where the client has chosen `v4`.
std::string withDrawnV6(std::string_view endpoint, const std::string& v4, const std::string& v6);
// With this MAC, if it has none.
std::string withMac(std::string_view endpoint, const std::string& mac);
std::string withoutMac(std::string_view endpoint);
// Undoes withDrawnAddress(); a MAC is shown in any case.
std::string withoutDrawnAddress(std::string_view endpoint);

}  // namespace docker
