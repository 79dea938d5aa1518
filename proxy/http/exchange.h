#pragma once

// One client's connection, as the handlers of requests see it.

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/http.h"
#include "base/stream.h"
#include "base/task.h"
#include "cluster/catalog/principal.h"
#include "proxy/http/body_budget.h"
#include "proxy/http/forwarding.h"

namespace proxy {

struct Exchange {
  // `bodies` must outlive it.
  Exchange(std::unique_ptr<base::Stream> accepted, base::HttpLimits limits, BodyBudget& bodies)
      : stream(std::move(accepted)),
        reader(base::MessageReader::Kind::request, limits),
        body(bodies) {}

  const base::Head& request() const { return reader.head(); }

  std::unique_ptr<base::Stream> stream;
  base::MessageReader reader;  // the request in hand
  std::string rest;            // bytes read that come after what `reader` took

  BodyBudget::Share body;  // what is held of the request's body

  catalog::Principal principal;            // see Api::authenticate()
  Caller caller;                           // of a client
  bool showsCredentialPerRequest = false;  // came to web_listen
  bool isForwarded = false;  // the request in hand is a client's, passed on by another node
  bool isStranger = false;   // has shown no certificate where one could be
  bool seesOneNode = false;  // came over a mounted socket that shows only this node's containers
  bool fromNode = false;     // came to where peers come: what it asks for is this host's

  // Called when a request has shown a valid credential.
  std::function<void()> admitted;
  // Serves another connection with the same principal, until it ends.
  std::function<base::Task<>(std::unique_ptr<base::Stream>)> serveNested;

  // If set, the body of a response with status 200 passes through it. Only for GET requests.
  std::function<base::Task<std::string>(std::string body)> filterResponse;

  // Set by who answers.
  // Details for the audit log, such as the image. Never a value that can hold a secret.
  std::map<std::string, std::string> audited;
  bool isInAuditLog = false;  // the outcome of the request gets an entry
  std::string upstream;       // the server that was asked, for messages
  int status = 0;             // of the answer that was begun; 0 while there is none
  bool keepAlive = true;      // another request may follow on this connection
};

}  // namespace proxy
