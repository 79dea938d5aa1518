#pragma once

// What HAProxy does by itself to have another server say whether a request may pass, as Traefik's
// forwardauth does: a script in its Lua. It offers the action
//
//   http-request lua.ask-guard URL SOCKET TOLD KEPT
//
// which asks for URL by way of SOCKET, with the request's headers, or those that TOLD names, and
// what X-Forwarded- tells of it. An answer of 2xx lets it pass, with the headers of that answer
// that KEPT names, which it cannot bring itself. Any other is the answer to the request; without
// one, or if its header x-drover-guard does not name SOCKET, that is 503. "-" stands for no names.

#include <string_view>

namespace ingress {

inline constexpr std::string_view guardScript = R"lua(
-- Made by droverd.
local own = {}  -- of one connection, and not for the next one
for name in ("connection content-length expect host keep-alive te trailer transfer-encoding upgrade x-drover-guard"):gmatch("%S+") do
  own[name] = true
end

local function names(text)
  local all = {}
  for name in text:gmatch("[^,%s]+") do
    if name ~= "-" then all[#all + 1] = name:lower() end
  end
  return all
end

local function told(txn, only)
  local chosen, headers = {}, {}
  for _, name in ipairs(only) do chosen[name] = true end
  for name, values in pairs(txn.http:req_get_headers()) do
    if not own[name] and (#only == 0 or chosen[name] or name:find("^x%-forwarded%-")) then
      headers[name] = {}
      for i = 0, #values do headers[name][i + 1] = values[i] end
    end
  end
  local before = headers["x-forwarded-for"]
  headers["x-forwarded-for"] = { (before and table.concat(before, ", ") .. ", " or "") .. txn.sf:src() }
  headers["x-forwarded-method"] = { txn.sf:method() }
  headers["x-forwarded-uri"] = { txn.sf:pathq() }
  -- HAProxy's client reuses an idle connection whichever socket it leads to.
  headers["connection"] = { "close" }
  return headers
end

local function count(headers)
  local lines = 0
  for _, values in pairs(headers) do lines = lines + #values end
  return lines
end

local function ask(txn, url, socket, only, kept)
  local headers = told(txn, names(only))
  -- The client of HAProxy 2.6 crashes near tune.http.maxhdr, which is 1024.
  if count(headers) > 900 then return txn:reply({ status = 431 }) end
  local answer = core.httpclient():get({ url = url, headers = headers, dst = socket, timeout = 10000 })
  local from = answer and answer.headers and answer.headers["x-drover-guard"]
  if not from or from[0] ~= socket then answer = nil end
  local status = answer and answer.status or 0
  if status >= 200 and status < 300 then
    for _, name in ipairs(names(kept)) do
      txn.http:req_del_header(name)
      local values = answer.headers[name]
      for i = 0, values and #values or -1 do txn.http:req_add_header(name, values[i]) end
    end
    return
  end
  local reply = txn:reply({ status = status >= 300 and status or 503 })
  for name, values in pairs(answer and answer.headers or {}) do
    if not own[name] then
      for i = 0, #values do reply:add_header(name, values[i]) end
    end
  end
  reply:set_body(answer and answer.body or "")
  return reply
end

-- HAProxy lets a request continue after an error in an action.
core.register_action("ask-guard", { "http-req" }, function(txn, ...)
  local succeeded, reply = pcall(ask, txn, ...)
  if not succeeded then reply = txn:reply({ status = 503 }) end
  if reply then txn:done(reply) end
end, 4)
)lua";

}  // namespace ingress
