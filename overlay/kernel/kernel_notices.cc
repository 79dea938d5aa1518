#include "overlay/kernel/kernel_notices.h"

#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>
#include <vector>

#include "overlay/kernel/nft_exceptions.h"

namespace overlay {
namespace {

// Returns whether any of the netlink messages matches. The copy is aligned as libnl needs it.
bool anyMessage(std::string_view messages, bool (*matches)(nlmsghdr* message)) {
  std::vector<nlmsghdr> copy(messages.size() / sizeof(nlmsghdr) + 1);
  messages.copy(reinterpret_cast<char*>(copy.data()), messages.size());
  int left = static_cast<int>(messages.size());
  for (nlmsghdr* each = copy.data();
       nlmsg_ok(each, left) && std::cmp_less_equal(each->nlmsg_len, left);
       each = nlmsg_next(each, &left)) {
    if (matches(each)) return true;
  }
  return false;
}

// Returns a text attribute of an nftables message, or an empty string.
std::string_view attributeOf(nlmsghdr* message, int type) {
  const nlattr* found = nlmsg_find_attr(message, sizeof(nfgenmsg), type);
  if (!found) return {};
  const std::string_view value(static_cast<const char*>(nla_data(found)),
                               static_cast<size_t>(nla_len(found)));
  return value.substr(0, value.find('\0'));
}

bool hasType(const nlmsghdr* message, int one, int other) {
  return message->nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | one) ||
         message->nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | other);
}

bool isOfHostFirewall(nlmsghdr* message) {
  const bool isRule = hasType(message, NFT_MSG_NEWRULE, NFT_MSG_DELRULE);
  if (!isRule && !hasType(message, NFT_MSG_NEWCHAIN, NFT_MSG_DELCHAIN)) return false;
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
  const bool isOfDevices = about == NoticesAbout::devices || about == NoticesAbout::addresses;
  base::Fd socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
                           isOfDevices ? NETLINK_ROUTE : NETLINK_NETFILTER));
  sockaddr_nl address{};
  address.nl_family = AF_NETLINK;
  address.nl_groups = isOfDevices ? RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_RULE : 0;
  if (about == NoticesAbout::addresses) address.nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR;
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
              about == NoticesAbout::addresses ||
              (about == NoticesAbout::ruleTables ? tellOfTables(messages)
                                                 : tellOfHostFirewalls(messages));
  }
}

bool tellOfTables(std::string_view messages) {
  return anyMessage(
      messages, [](nlmsghdr* each) { return hasType(each, NFT_MSG_NEWTABLE, NFT_MSG_DELTABLE); });
}

bool tellOfHostFirewalls(std::string_view messages) {
  return anyMessage(messages, isOfHostFirewall);
}

}  // namespace overlay
