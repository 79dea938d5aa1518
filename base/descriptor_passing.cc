#include "base/descriptor_passing.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <cstring>

namespace base {
namespace {

constexpr size_t maxDescriptors = 4;
constexpr timeval passingTimeout{5, 0};

struct DescriptorMessage {
  DescriptorMessage() {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }
  DescriptorMessage(const DescriptorMessage&) = delete;
  DescriptorMessage& operator=(const DescriptorMessage&) = delete;

  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(maxDescriptors * sizeof(int))> control{};
  msghdr header{};
};

}  // namespace

bool sendDescriptors(const Fd& connection, const std::vector<Fd>& descriptors) {
  DescriptorMessage message;
  cmsghdr* rights = CMSG_FIRSTHDR(&message.header);
  if (!rights || descriptors.size() > maxDescriptors) return false;
  rights->cmsg_len = CMSG_LEN(descriptors.size() * sizeof(int));
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  for (size_t i = 0; i < descriptors.size(); i++) {
    const int fd = descriptors[i].get();
    std::memcpy(CMSG_DATA(rights) + i * sizeof fd, &fd, sizeof fd);
  }
  message.header.msg_controllen = CMSG_SPACE(descriptors.size() * sizeof(int));
  return ::sendmsg(connection.get(), &message.header, MSG_NOSIGNAL) == 1;
}

std::vector<Fd> receiveDescriptors(const Fd& connection) {
  ::setsockopt(connection.get(), SOL_SOCKET, SO_RCVTIMEO, &passingTimeout, sizeof passingTimeout);
  DescriptorMessage message;
  std::vector<Fd> descriptors;
  if (::recvmsg(connection.get(), &message.header, MSG_CMSG_CLOEXEC) != 1) return descriptors;
  const cmsghdr* rights = CMSG_FIRSTHDR(&message.header);
  if (!rights || rights->cmsg_type != SCM_RIGHTS) return descriptors;
  for (size_t i = 0; CMSG_LEN((i + 1) * sizeof(int)) <= rights->cmsg_len; i++) {
    int fd = -1;
    std::memcpy(&fd, CMSG_DATA(rights) + i * sizeof fd, sizeof fd);
    descriptors.emplace_back(fd);
  }
  return descriptors;
}

Fd connectForDescriptors(const std::string& path) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  Fd connection(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!connection) return {};
  ::setsockopt(connection.get(), SOL_SOCKET, SO_SNDTIMEO, &passingTimeout, sizeof passingTimeout);
  if (::connect(connection.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
    return {};
  return connection;
}

}  // namespace base
