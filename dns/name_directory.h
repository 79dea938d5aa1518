#pragma once

// What containers are called on the cluster's networks, and what a name means for who asks: which
// containers, at which addresses, and of those that do not count why. Pure.
//
// Who asks sees the names of the networks that he is on, and no others. A container has its name,
// its hostname and its short id on each of its networks, the aliases of one on that one, and as a
// service of Compose or Rancher SERVICE.PROJECT; SERVICE alone will do within the project, and
// SIDEKICK.SERVICE for its sidekicks. Who has links knows those containers by their aliases. The
// name of a service of swarm mode means its virtual address, if it has one, and tasks.SERVICE its
// containers. Each
// may be followed by the name of a network, to ask of that one alone, and then by the domain
// drover.internal, or Rancher's rancher.internal.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/record_feed.h"
#include "cluster/nodes.h"
#include "labels/rule.h"
#include "overlay/model/address.h"
#include "overlay/model/network_directory.h"

namespace dns {

// Whether it is below a domain of ours, so that nobody else knows it.
bool isOurs(std::string_view name);

// Names are compared in lower case, of the letters that have one in ASCII (RFC 4343).
std::string lower(std::string_view name);

class NameDirectory {
 public:
  // All must outlive it.
  NameDirectory(const catalog::ContainerIndex& index, const overlay::NetworkDirectory& networks,
                const cluster::Nodes& nodes)
      : index_(index), networks_(networks), nodes_(nodes) {}
  NameDirectory(const NameDirectory&) = delete;
  NameDirectory& operator=(const NameDirectory&) = delete;

  // Must outlive the feed, or the feed be closed before. The index must have followed it earlier.
  void follow(catalog::RecordFeed& feed);

  // Containers of these nodes are not there.
  void setDown(std::set<cluster::NodeId> nodes) { down_ = std::move(nodes); }

  struct Asker {
    std::vector<const overlay::Network*> networks;              // none: nobody who is answered
    const catalog::ContainerIndex::Entry* container = nullptr;  // if it is known by now
  };
  // Of this host's containers the one with this address; the service address is that of those on
  // the host's network that ask for our names (io.rancher.container.dns=true). All is valid until
  // the next change.
  Asker whoHas(const overlay::Address& address) const;
  // The container of this name or id, wherever.
  Asker asContainer(std::string_view object) const;

  // What the names of a container mean instead of itself, if its labels say so.
  struct Alias {
    std::vector<std::string> services;   // of its project, or SERVICE.PROJECT; or any other names
    std::vector<std::string> elsewhere;  // addresses, or a name, that are not the cluster's
    bool operator==(const Alias&) const = default;
  };
  struct Found {
    const catalog::ContainerIndex::Entry* container = nullptr;
    const overlay::Network* network = nullptr;
    const catalog::Endpoint* endpoint = nullptr;
    const char* leftOut = nullptr;  // why it does not count; nullptr: it does
    const Alias* alias = nullptr;   // its address does not count, but what is elsewhere
    // Of the service that was asked for by this name, at which any of its tasks answers.
    const overlay::Address* virtualIp = nullptr;
    bool isOwnName = false;  // it was not found by a network alias
  };
  // Everything that is called so; `name` is in lower case.
  std::vector<Found> find(const Asker& asker, std::string_view name) const;
  // What an address of the cluster's networks is called there; empty if there is nothing to say.
  std::string nameOf(const Asker& asker, const overlay::Address& address) const;

 private:
  using Entry = catalog::ContainerIndex::Entry;
  struct Known {
    std::map<std::string, bool> names;        // and whether it is called so everywhere
    std::string project;                      // of Compose, or a stack of Rancher's
    std::vector<overlay::Address> addresses;  // if it runs on this host
    std::vector<std::string> sidekicks;       // services of its project
    std::optional<Alias> alias;
    // By Rancher's labels: the services that it is linked to, and containers that answer for its
    // own.
    std::vector<labels::Rule> linkSelector, containerSelector;
    bool usesNames = true;       // io.rancher.container.dns
    bool usesShortNames = true;  // those without a dot; io.rancher.container.dns.priority
    bool asksFromHost = false;   // it is on this host, and on no network of the cluster
    bool operator==(const Known&) const = default;
  };
  // One of its names: of all its networks, or an alias on some.
  struct Named {
    const std::pair<const std::string, Known>* of;  // in known_
    bool isEverywhere;
  };
  void put(const std::string& id, Known known);
  void erase(const std::string& id);
  std::vector<Found> linked(const Asker& asker, std::string_view name) const;
  std::vector<Found> named(const Asker& asker, std::string_view name) const;
  void lookUp(const Asker& asker, const overlay::Network* only, std::string_view name,
              std::vector<Found>& found) const;
  void keepOwnProject(const Asker& asker, std::vector<Found>& found) const;
  void lookUpInProject(const Asker& asker, const std::string& project, std::string_view name,
                       std::vector<Found>& found) const;
  void lookUpSidekicks(const Asker& asker, std::string_view sidekick, const std::string& service,
                       std::vector<Found>& found) const;
  void lookUpSelected(const Asker& asker, const std::vector<labels::Rule>& selector,
                      std::string_view service, std::vector<Found>& found) const;
  void addAdopted(const Asker& asker, std::string_view name, std::vector<Found>& found) const;
  Asker onHostNetwork() const;
  void followAliases(const Asker& asker, std::vector<Found>& found) const;
  const Known* knownOf(const Asker& asker) const;

  const catalog::ContainerIndex& index_;
  const overlay::NetworkDirectory& networks_;
  const cluster::Nodes& nodes_;
  std::set<cluster::NodeId> down_;
  std::unordered_map<std::string, Known> known_;  // by id
  std::set<std::string> onHost_,
      adopting_;  // ids of those with asksFromHost, with a containerSelector
  std::unordered_multimap<std::string, Named> byName_;
  std::multimap<overlay::Address, const std::string*> byAddress_;  // keys of known_
};

}  // namespace dns
