#pragma once

// A PostgreSQL client asks whether it may use encryption before it begins a TLS handshake. This Lua
// script for HAProxy offers the action
//
//   tcp-request content lua.answer-postgres S|N
//
// which removes that request of eight bytes and sends the answer.

#include <string_view>

namespace ingress {

inline constexpr std::string_view postgresScript = R"lua(
core.register_action("answer-postgres", { "tcp-req" }, function(txn, answer)
  txn.req:remove(0, 8)
  txn.res:send(answer)
end, 1)
)lua";

}  // namespace ingress
