#include "overlay/kernel/kernel_notices.h"

#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "overlay/kernel/nft_exceptions.h"

namespace overlay {
namespace {

// Returns a text attribute of an nftables message, or an empty string.
std::string_view attributeOf(std::string_view message, uint16_t type) {
  message.remove_prefix(std::min(message.size(), sizeof(nlmsghdr) + sizeof(nfgenmsg)));
  for (nlattr head{}; message.size() >= sizeof head;) {
    std::memcpy(&head, message.data(), sizeof head);
    const size_t size = std::clamp(size_t{head.nla_len}, sizeof head, message.size());
    const std::string_view value = message.substr(sizeof head, size - sizeof head);
    if (head.nla_type == type) return value.substr(0, value.find('\0'));
    message.remove_prefix(std::min<size_t>(NLMSG_ALIGN(size), message.size()));
  }
  return {};
}

bool isOfHostFirewall(std::string_view message, uint16_t type) {
  auto is = [type](int one, int other) {
    return type == (NFNL_SUBSYS_NFTABLES << 8 | one) || type == (NFNL_SUBSYS_NFTABLES << 8 | other);
  };
  const bool isRule = is(NFT_MSG_NEWRULE, NFT_MSG_DELRULE);
  if (!isRule && !is(NFT_MSG_NEWCHAIN, NFT_MSG_DELCHAIN)) return false;
  const std::string_view table =
      isRule ? attributeOf(message, NFTA_RULE_TABLE) : attributeOf(message, NFTA_CHAIN_TABLE);
  const std::string_view chain =
      isRule ? attributeOf(message, NFTA_RULE_CHAIN) : attributeOf(message, NFTA_CHAIN_NAME);
  // An engine that starts creates its chains again.
  if (!isRule && table == "docker-bridges") return chain == "filter-FORWARD";
  return !isContainerTable(table) && table != "nat" && table != "raw" &&
         !chain.starts_with("DOCKER");
}

}  // namespace

base::Fd openNotices(NoticesAbout about) {
  bool isOfDevices = about == NoticesAbout::devices;
  base::Fd socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
                           isOfDevices ? NETLINK_ROUTE : NETLINK_NETFILTER));
  sockaddr_nl address{};
  address.nl_family = AF_NETLINK;
  address.nl_groups = isOfDevices ? RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_RULE : 0;
  if (!socket ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return {};
  int group = NFNLGRP_NFTABLES;
  if (!isOfDevices)
    ::setsockopt(socket.get(), SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, &group, sizeof group);
  return socket;
}

bool takeNotices(int socket, NoticesAbout about) {
  std::array<char, 32 * 1024> buffer;  // the kernel sends no more at a time
  bool isAbout = false;
  for (;;) {
    ssize_t size = ::recv(socket, buffer.data(), buffer.size(), 0);
    if (size == 0 || (size < 0 && errno != ENOBUFS && errno != EINTR)) return isAbout;
    bool hasLost = size < 0 && errno == ENOBUFS;  // there were more than the socket holds
    std::string_view messages(buffer.data(), static_cast<size_t>(std::max<ssize_t>(size, 0)));
    isAbout = isAbout || hasLost || about == NoticesAbout::devices ||
              (about == NoticesAbout::ruleTables ? tellOfTables(messages)
                                                 : tellOfHostFirewalls(messages));
  }
}

bool tellOfTables(std::string_view messages) {
  nlmsghdr head{};
  while (messages.size() >= sizeof head) {
    std::memcpy(&head, messages.data(), sizeof head);
    for (int change : {NFT_MSG_NEWTABLE, NFT_MSG_DELTABLE}) {
      if (head.nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | change)) return true;
    }
    size_t size = std::clamp(size_t{head.nlmsg_len}, sizeof head, messages.size());
    messages.remove_prefix(std::min<size_t>(NLMSG_ALIGN(size), messages.size()));
  }
  return false;
}

bool tellOfHostFirewalls(std::string_view messages) {
  for (nlmsghdr head{}; messages.size() >= sizeof head;) {
    std::memcpy(&head, messages.data(), sizeof head);
    const size_t size = std::clamp(size_t{head.nlmsg_len}, sizeof head, messages.size());
    if (isOfHostFirewall(messages.substr(0, size), head.nlmsg_type)) return true;
    messages.remove_prefix(std::min<size_t>(NLMSG_ALIGN(size), messages.size()));
  }
  return false;
}

}  // namespace overlay
