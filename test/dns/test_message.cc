// Questions and answers of the domain name system, as they go over the wire.

#include "dns/message.h"

#include <criterion/criterion.h>

#include <algorithm>
#include <string>
#include <vector>

#include "test/dns/questions.h"
#include "test/overlay/network_stage.h"

using namespace dns;
using namespace test;

namespace {

unsigned codeOf(const std::string& message) {
  return numberAt(message, 2) & 15;
}
bool isTruncated(const std::string& message) {
  return numberAt(message, 2) & 0x0200;
}
unsigned answersIn(const std::string& message) {
  return numberAt(message, 6);
}

}  // namespace

Test(message, questions_are_understood) {
  std::optional<Query> query = readQuery(question("WeB.App", typeAaaa));
  cr_assert(query.has_value());
  cr_expect_eq(query->name, "web.app");
  cr_expect_eq(query->type, typeAaaa);
  cr_expect_eq(query->room, 512);
  for (auto [asked, given] : {std::pair{100, 512}, {900, 900}, {4096, 1232}})
    cr_expect_eq(readQuery(question("web", typeA, static_cast<unsigned>(asked)))->room,
                 static_cast<size_t>(given));
}

Test(message, what_is_no_question_is_refused_or_left_alone) {
  const std::string good = question("web");
  std::string operation = good, answer = good, other = good, several = good;
  operation[2] = 0x28;  // UPDATE
  answer[2] = static_cast<char>(0x81);
  other[other.size() - 1] = 3;  // class CH
  several[5] = 2;
  const struct {
    std::string message;
    int code;  // -1: no answer at all
  } cases[] = {
      {"", -1},
      {good.substr(0, 11), -1},
      {answer, -1},
      {good.substr(0, 12), formatError},
      {good.substr(0, 14), formatError},
      {several, formatError},
      {operation, notImplemented},
      {other, notImplemented},
      {question("web", 252), notImplemented},  // AXFR
      // A name that points to itself.
      {good.substr(0, 12) + "\xc0\x0c" + twoBytes(1) + twoBytes(1), formatError},
      {good.substr(0, 12) + std::string(300, '\x01') + good.substr(16), formatError},
  };
  for (const auto& each : cases) {
    cr_expect_not(readQuery(each.message).has_value());
    std::string refused = refusal(each.message);
    cr_expect_eq(refused.empty(), each.code < 0);
    if (refused.empty()) continue;
    cr_expect_eq(refused.substr(0, 2), each.message.substr(0, 2));
    cr_expect_eq(refused.size(), 12, "no more bytes than were asked");
    cr_expect_eq(codeOf(refused), static_cast<unsigned>(each.code));
  }
}

Test(message, answers_carry_addresses_under_the_name_as_it_was_asked) {
  std::optional<Query> query = readQuery(question("wEb", typeA, 1232));
  std::string message =
      write(*query, {noError, {address("10.1.0.5"), address("10.1.0.6")}, {}}, 512);
  cr_expect_eq(numberAt(message, 0), 7);
  cr_expect_eq(codeOf(message), 0);
  cr_expect(numberAt(message, 2) & 0x0400, "it is ours to say");
  cr_expect_eq(answersIn(message), 2);
  cr_expect_neq(message.find("wEb"), message.npos);
  cr_expect_neq(message.find(bytesOf("10.1.0.5")), message.npos);
  cr_expect_neq(message.find(bytesOf("10.1.0.6")), message.npos);
}

Test(message, of_nothing_it_says_for_how_long) {
  for (Code code : {noError, noSuchName}) {
    std::string message = write(*readQuery(question("web")), {code, {}, {}}, 512);
    cr_expect_eq(codeOf(message), code);
    cr_expect_eq(answersIn(message), 0);
    cr_expect_eq(numberAt(message, 8), 1, "with the SOA of RFC 2308");
  }
}

Test(message, what_does_not_fit_is_said_to_be_missing) {
  Answer answer;
  for (unsigned each = 0; each < 200; each++)
    answer.addresses.push_back({32, address("10.1.0.0").number + each});
  std::optional<Query> query = readQuery(question("web"));
  std::string all = write(*query, answer, maxMessage), some = write(*query, answer, 512);
  cr_expect_eq(answersIn(all), 200);
  cr_expect_not(isTruncated(all));
  cr_expect(isTruncated(some));
  cr_expect_leq(some.size(), 512);
  cr_expect_gt(answersIn(some), 20);
  cr_expect_lt(answersIn(some), 200);
  cr_expect_eq(answer.addresses.size(), 200);
}

Test(message, others_answers_are_passed_on_with_what_is_left_of_their_time) {
  std::string asked = question("www.example.com");
  std::optional<Query> query = readQuery(asked);
  std::optional<Reply> reply =
      readReply(answerTo(asked, {{"www.example.com", 5, 300, labelsOf("cdn.example.com")},
                                 {"cdn.example.com", 1, 40, bytesOf("192.0.2.7")}}),
                *query);
  cr_assert(reply.has_value());
  cr_expect_eq(reply->seconds, 40);
  std::optional<Query> later = readQuery(question("WWW.example.com", typeA, 0, 9));
  cr_expect_eq(keyOf(*later), keyOf(*query));
  std::string message = write(*later, *reply, 30, 512);
  cr_expect_eq(numberAt(message, 0), 9);
  cr_expect_eq(answersIn(message), 2);
  cr_expect_neq(message.find("WWW"), message.npos);
  std::optional<Reply> again = readReply(message, *later);
  cr_assert(again.has_value());
  cr_expect_eq(again->seconds, 10);
}

Test(message, answers_to_other_questions_count_for_nothing) {
  std::optional<Query> query = readQuery(question("www.example.com"));
  for (const std::string& each :
       {std::string(), question("www.example.com"), answerTo(question("example.com"), {}),
        answerTo(question("www.example.com", typeAaaa), {}), std::string(100, '\xff')})
    cr_expect_not(readReply(each, *query).has_value());
}

Test(message, how_long_an_answer_is_remembered) {
  std::string asked = question("a.b");
  std::optional<Query> query = readQuery(asked);
  std::string soa =
      labelsOf("ns.b") + labelsOf("me.b") + std::string(16, '\0') + std::string{0, 0, 0, 25};
  const struct {
    std::string message;
    unsigned seconds;
  } cases[] = {
      {answerTo(asked, {}, noSuchName, {{"b", 6, 60, soa}}), 25},
      {answerTo(asked, {}, noError, {{"b", 6, 20, soa}}), 20},
      {answerTo(asked, {}, noSuchName), 0},
      {answerTo(asked, {}, serverFailure), 2},
      {answerTo(asked, {{"a.b", 1, 60'000, bytesOf("192.0.2.7")}}), 3600},
  };
  for (const auto& each : cases)
    cr_expect_eq(readReply(each.message, *query)->seconds, each.seconds);
}

Test(message, addresses_are_asked_for_backwards) {
  const struct {
    const char *name, *address;
  } cases[] = {
      {"5.0.1.10.in-addr.arpa", "10.1.0.5"},
      {"1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa", "fd00::1"},
      {"0.1.10.in-addr.arpa", nullptr},
      {"1.5.0.1.10.in-addr.arpa", nullptr},
      {"256.0.1.10.in-addr.arpa", nullptr},
      {"a.0.1.10.in-addr.arpa", nullptr},
      {"5..1.10.in-addr.arpa", nullptr},
      {".in-addr.arpa", nullptr},
      {"in-addr.arpa", nullptr},
      {"web", nullptr},
  };
  for (const auto& each : cases) {
    std::optional<overlay::Address> found = addressOf(each.name);
    cr_expect_eq(found ? found->text() : "", each.address ? each.address : "", "%s", each.name);
  }
}

// The expected bytes follow RFC 1035, section 4.1, RFC 3596 and RFC 6891, section 6.1.2.
Test(message, an_address_response_has_the_standard_layout) {
  const std::string expected =
      twoBytes(7) + twoBytes(0x8580) + twoBytes(1) + twoBytes(1) + twoBytes(0) + twoBytes(1) +
      labelsOf("wEb") + twoBytes(28) + twoBytes(1) + twoBytes(0xc00c) + twoBytes(28) + twoBytes(1) +
      twoBytes(0) + twoBytes(1) + twoBytes(16) + twoBytes(0xfd00) + std::string(12, '\0') +
      twoBytes(0x1234) + '\0' + twoBytes(41) + twoBytes(1232) + std::string(6, '\0');
  const std::optional<Query> query = readQuery(question("wEb", 28, 4096));
  cr_expect(write(*query, {noError, {address("fd00::1234")}, {}}, 512) == expected);
  cr_expect(readReply(expected, *query).has_value());
}
