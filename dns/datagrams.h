#pragma once

// A batch of UDP queries and their responses, with one system call for each direction.

#include <sys/socket.h>

#include <array>
#include <string>
#include <vector>

namespace dns {

constexpr size_t messagesPerTurn = 64;  // of the event loop
constexpr size_t maxQuestion = 4096;    // bytes

struct Datagrams {
  std::array<std::array<char, maxQuestion>, messagesPerTurn> bytes;
  std::array<sockaddr_storage, messagesPerTurn> from;
  std::array<iovec, messagesPerTurn> parts;
  std::array<mmsghdr, messagesPerTurn> headers;

  // Returns the number of queries. The msg_len of a truncated query exceeds maxQuestion.
  size_t receive(int socket) {
    for (size_t i = 0; i < headers.size(); i++) {
      parts[i] = {bytes[i].data(), bytes[i].size()};
      headers[i] = {};
      headers[i].msg_hdr.msg_name = &from[i];
      headers[i].msg_hdr.msg_namelen = sizeof from[i];
      headers[i].msg_hdr.msg_iov = &parts[i];
      headers[i].msg_hdr.msg_iovlen = 1;
    }
    int count = ::recvmmsg(socket, headers.data(), headers.size(), MSG_TRUNC, nullptr);
    return count < 0 ? 0 : static_cast<size_t>(count);
  }

  // Sends the first `count` responses, except empty ones. If one cannot be sent, its client
  // retries.
  void answer(int socket, size_t count, std::vector<std::string>& answers) {
    size_t wanted = 0;
    for (size_t i = 0; i < count; i++) {
      if (answers[i].empty()) continue;
      parts[wanted] = {answers[i].data(), answers[i].size()};
      msghdr header = headers[i].msg_hdr;
      header.msg_iov = &parts[wanted];
      headers[wanted++].msg_hdr = header;
    }
    for (size_t sent = 0; sent < wanted;) {
      int more =
          ::sendmmsg(socket, &headers[sent], static_cast<unsigned>(wanted - sent), MSG_NOSIGNAL);
      sent += more > 0 ? static_cast<size_t>(more) : 1;
    }
  }
};

}  // namespace dns
