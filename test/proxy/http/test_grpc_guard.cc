// The frames follow RFC 9113, with header fields as HPACK literals (RFC 7541, section 6.2).

#include "proxy/http/grpc_guard.h"

#include <criterion/criterion.h>

#include <string>

namespace {

constexpr char dataType = 0, headersType = 1, continuationType = 9;
constexpr char endHeaders = 4, padded = 8;
constexpr const char* clientPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

std::string frameOf(char type, char flags, char stream, const std::string& payload) {
  return std::string{0, 0, static_cast<char>(payload.size()), type, flags, 0, 0, 0, stream} +
         payload;
}

// Adds the field to the dynamic table. 31 is the static table's index of content-type.
std::string contentType(const std::string& value) {
  return std::string{0x40 + 31, static_cast<char>(value.size())} + value;
}

}  // namespace

Test(grpc_guard, grpc_requests_pass_in_any_pieces) {
  const std::string type = contentType("application/grpc+proto"), sameAgain = "\xbe";
  const std::string bytes = clientPreface + frameOf(headersType, 0, 1, type.substr(0, 5)) +
                            frameOf(continuationType, endHeaders, 1, type.substr(5)) +
                            frameOf(dataType, 0, 1, frameOf(headersType, endHeaders, 9, "")) +
                            frameOf(headersType, endHeaders | padded, 3, "\x02" + sameAgain + "xx");
  proxy::GrpcGuard whole, piecewise;
  cr_expect(whole.admit(bytes));
  for (const char& each : bytes) cr_assert(piecewise.admit({&each, 1}));
}

Test(grpc_guard, any_other_request_is_told_to_use_http_1_1) {
  const std::string grpc = contentType("application/grpc"), get = "\x82";
  for (const std::string& block :
       {get, contentType("application/json") + grpc, std::string("\xff")}) {
    proxy::GrpcGuard guard;
    cr_assert(guard.admit(clientPreface + frameOf(headersType, endHeaders, 1, grpc)));
    cr_expect_not(guard.admit(frameOf(headersType, endHeaders, 3, block)));
    cr_expect_not(guard.admit(frameOf(headersType, endHeaders, 5, grpc)));
    const std::string resetWithHttp11Required = frameOf(3, 0, 3, {0, 0, 0, 0xd});
    cr_expect_neq(guard.refusal().find(resetWithHttp11Required), std::string::npos);
  }
}

Test(grpc_guard, oversized_headers_and_padding_are_refused) {
  proxy::GrpcGuard large, overPadded;
  cr_expect_not(large.admit(clientPreface + std::string{0x7f, 0, 0, headersType, 0, 0, 0, 0, 1}));
  cr_expect_not(overPadded.admit(clientPreface + frameOf(headersType, padded, 1, "\x09x")));
}
