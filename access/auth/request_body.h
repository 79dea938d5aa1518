#pragma once

// The JSON body of a request to a route of access control. A misspelled member must not leave a
// right in place unnoticed, so unknown members and wrong types throw base::ApiError (400).

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/auth/model/roles.h"
#include "base/json.h"

namespace auth {

inline constexpr size_t maxRequestBody = size_t{64} * 1024;  // bytes

class RequestBody {
 public:
  RequestBody(std::string_view body, std::initializer_list<std::string_view> members);

  // Each of these treats null as a missing member.
  std::string text(const char* name) const;
  std::string requiredText(const char* name) const;
  std::optional<bool> flag(const char* name) const;
  std::vector<std::string> texts(const char* name) const;
  Role role() const;
  const rapidjson::Value& value(const char* name) const { return base::child(json_, name); }

 private:
  rapidjson::Document json_;
};

// Returns the text in quotes, cut to a length that suits a message.
std::string quoted(std::string_view text);

}  // namespace auth
