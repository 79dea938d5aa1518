#pragma once

// The mesh, DNS, the load balancer and its certificates.

#include "clients/api/common.h"

namespace api {

struct MeshPeer {
  Text id, name, address, reachability;
  bool isUp = false;
  std::optional<int64_t> roundTripMicroseconds, mtu, secondsSinceHandshake;
  std::optional<Text> endpoint;
  std::optional<uint64_t> bytesReceived, bytesSent;
  void fields(Fields& f) {
    f("ID", id)("Name", name)("Address", address)("Up", isUp);
    f("Reachability", reachability, "`unknown`, `open`, `small packets only` or `closed`.");
    f("Way", reachability, "Alias of `Reachability`.");
    f("RoundTripMicroseconds", roundTripMicroseconds)("MTU", mtu)("Endpoint", endpoint);
    f("SecondsSinceHandshake", secondsSinceHandshake, "-1 without a handshake.");
    f("BytesReceived", bytesReceived)("BytesSent", bytesSent);
  }
};

struct Mesh {
  Text error;
  int64_t mtu = 0;
  std::vector<MeshPeer> peers;
  void fields(Fields& f) {
    f("Error", error)("Fault", error, "Alias of `Error`.")("MTU", mtu)("Peers", peers);
  }
};

struct ResolvedContainer {
  Text id, name, node, network, ipv4Address, ipv6Address;
  std::optional<Text> virtualIp;
  bool isAnswered = false;
  Text reason;
  void fields(Fields& f) {
    f("ID", id)("Name", name)("Node", node)("Network", network)("IPv4Address", ipv4Address);
    f("IPv6Address", ipv6Address)("VirtualIP", virtualIp);
    f("Answered", isAnswered, "Whether DNS responses include it.")("Reason", reason);
  }
};

struct Resolution {
  Text name;
  Texts networks;
  std::vector<ResolvedContainer> containers;
  void fields(Fields& f) { f("Name", name)("Networks", networks)("Containers", containers); }
};

struct Backend {
  Text id;
  std::optional<Text> name;
  uint64_t weight = 0;
  bool isStopping = false;
  Text state, reason;
  void fields(Fields& f) {
    f("Id", id)("Name", name)("Weight", weight)("Stopping", isStopping);
    f("State", state).oneOf("serving standby stopping starting unreachable")("Reason", reason);
  }
};

struct Route {
  Text name, rule, service, error;
  int64_t priority = 0;
  Texts entries;
  Text state, reason;
  bool isWanted = false;
  std::vector<Backend> servers;
  Texts urls = {};
  void fields(Fields& f) {
    f("URLs", urls, "Where a browser reaches it, for rules that name a host.");
    f("Name", name)("Rule", rule)("Priority", priority)("Entries", entries)("Service", service);
    f("Error", error)("State", state)
        .oneOf("active degraded unavailable invalid")("Reason", reason);
    f("Wanted", isWanted, "False if it is not meant to serve, as when its containers are stopped.");
    f("Problem", error, "Alias of `Error`.")("Servers", servers);
  }
};

struct Balancer {
  std::vector<Route> routes;
  Texts errors;
  void fields(Fields& f) {
    f("Routes", routes)("Errors", errors)("Problems", errors, "Alias of `Errors`.");
  }
};

// By the name of a container or a service.
using Weights = std::map<Text, uint64_t>;
using WeightChanges = std::map<Text, std::optional<uint64_t>>;

struct Takeover {
  Texts accepted;
  void fields(Fields& f) { f("Accepted", accepted); }
};

struct Certificate {
  Text name, file;
  Texts hosts;
  int64_t notAfter = 0;
  void fields(Fields& f) {
    f("Name", name)("File", file, "Empty for one that the cluster stores.")("Hosts", hosts);
    f("NotAfter", notAfter, unixTime)("Until", notAfter, "Alias of `NotAfter`.");
  }
};

struct CertificateOrder {
  Text host, state, challenge, reason;
  int64_t notBefore = 0;
  bool isObsolete = false;
  void fields(Fields& f) {
    f("Host", host)("State", state)("Challenge", challenge)("Reason", reason);
    f("NotBefore", notBefore, unixTime);
    f("Obsolete", isObsolete, "The order has failed, and no route needs it any longer.");
  }
};

struct Certificates {
  std::vector<Certificate> certificates;
  std::vector<CertificateOrder> orders;
  void fields(Fields& f) { f("Certificates", certificates)("Orders", orders); }
};

struct NewCertificate {
  Text name, certificate, key;
  void fields(Fields& f) {
    f("Name", name)("Certificate", certificate, "The chain in PEM.")("Key", key, "In PEM.");
  }
};

}  // namespace api
