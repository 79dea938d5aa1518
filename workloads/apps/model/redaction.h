#pragma once

// Removes passwords from messages and plans, which other programs build from a stack's files. Pure.

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "workloads/apps/model/stack.h"

namespace apps {

// Returns whether a variable's name suggests a password.
bool isSecretName(const std::string& name);

class Redaction {
 public:
  void add(const std::string& secret);
  // Adds each line by itself, because BuildKit puts a prefix before each line of a step's output.
  void addLines(std::string_view secret);
  // Adds the variables with such names, also those that the files assign.
  void add(const Source& source);

  std::vector<std::string> secrets() const { return {secrets_.begin(), secrets_.end()}; }
  std::string apply(std::string text) const;

 private:
  std::set<std::string, std::greater<>> secrets_;  // a text comes before its own beginning
};

}  // namespace apps
