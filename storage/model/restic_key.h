#pragma once

// A key file for a restic repository without a password, in the format of restic's design document.
//
// restic derives a key from the password with half a second of scrypt, for every command, even if
// the password is empty. It has no option for less. This file asks for next to none.

#include <string>
#include <string_view>

namespace storage {

// `masterKey` is the output of `restic cat masterkey`. The file's name is the SHA-256 of the
// result.
std::string quickKeyFile(std::string_view masterKey);

}  // namespace storage
