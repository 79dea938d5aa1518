#pragma once

// The audit log, as the code that decides on requests sees it.

#include <cstdint>
#include <map>
#include <string>

namespace audit {

// No member may hold a body, a header, a query, an argument or a secret. Empty ones are left out.
struct Entry {
  enum class Decision {
    allowed,   // written before the action
    finished,  // written after it, with the status
    denied,
  };

  Decision decision = Decision::allowed;
  std::string request = {};  // an ID that the entries of one request share
  std::string user = {}, credential = {};
  std::string client = {};       // its address
  std::string environment = {};  // its name
  std::string route = {};        // "POST /containers/{id}/start"
  std::string action = {};       // "container.start"
  std::string target = {};       // as the path names it
  std::string reason = {};
  int status = 0;
  int64_t durationMs = 0;
  std::map<std::string, std::string> details = {};  // such as Image, TargetID, Subject and Role
};

class Log {
 public:
  virtual ~Log() = default;
  // Callers build no entry while this is false.
  virtual bool isEnabled() const = 0;
  // The entry survives the end of the process once this returns true. After false, a non-admin's
  // change must be refused; the log records the gap when it can be written again. Repeated
  // refusals are counted instead of written.
  virtual bool write(Entry entry) = 0;
};

}  // namespace audit
