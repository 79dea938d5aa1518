#pragma once

// The members of a request to one of drover's own routes. As in Docker's API, their case does not
// matter. Unlike there, an unknown one is an error, because a misspelled member would select a
// default: a restore without its destination is a rollback. Pure.

#include <string>
#include <string_view>

namespace base {

// Returns the body with the names as `members` spells them. Throws ApiError with status 400.
//
// `members` has the form "Name:text Backup:flag Add:map Remove:list At". A member without a type
// can have any value. With "..." as the last word, other members pass. A body that is not one JSON
// object is returned unchanged, for its handler to reject.
std::string canonicalRequest(std::string body, std::string_view members);

}  // namespace base
