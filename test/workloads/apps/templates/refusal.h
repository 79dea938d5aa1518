#pragma once

// Checks the errors of formats and templates.

#include <criterion/criterion.h>

#include <functional>
#include <string>

#include "base/api_error.h"
#include "test/texts.h"

namespace test {

// Expects `action` to throw an error with status 400 whose message contains `reason`.
inline void expectTemplateRefusal(const std::function<void()>& action, const std::string& reason) {
  try {
    action();
    cr_expect_fail("no error, expected: %s", reason.c_str());
  } catch (const base::ApiError& error) {
    cr_expect_eq(error.status(), 400);
    cr_expect(holds(error.what(), reason), "%s, expected: %s", error.what(), reason.c_str());
  }
}

}  // namespace test
