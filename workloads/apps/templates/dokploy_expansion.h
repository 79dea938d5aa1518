#pragma once

// Expands the ${...} in a Dokploy template. Pure.
//
// Each value that Dokploy draws at random, and each that a user would edit, is a question. It is
// named after the place where it is used, so that its answer survives an upgrade. The same pass
// finds the questions and inserts their answers, and never expands an answer.

#include <vector>

#include "workloads/apps/templates/dokploy_blueprint.h"
#include "workloads/apps/templates/question.h"

namespace templates::dokploy {

struct Expansion {
  std::vector<Question> questions;  // they do not depend on the answers
  docker::Variables environment;
  std::vector<Domain> domains;
  std::vector<Mount> mounts;
};

// A question without an answer counts as its default. Throws base::ApiError with status 400.
Expansion expand(const Blueprint& blueprint, const Answers& answers);

}  // namespace templates::dokploy
