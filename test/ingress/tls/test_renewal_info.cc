// When certificates are renewed, and when users are warned.

#include "ingress/tls/renewal_info.h"

#include <criterion/criterion.h>

#include "base/command.h"

using namespace ingress;

// The key identifier, the serial number and the result are the example of RFC 9773, section 4.1.
Test(renewal_info, the_identifier_has_the_serial_number_as_der_encodes_it) {
  const base::CommandResult made =
      base::runCommand({"openssl",
                        "req",
                        "-x509",
                        "-newkey",
                        "ec",
                        "-pkeyopt",
                        "ec_paramgen_curve:prime256v1",
                        "-nodes",
                        "-subj",
                        "/CN=x",
                        "-set_serial",
                        "0x87654321",
                        "-addext",
                        "subjectKeyIdentifier=69885B6B87464041E1B37B847BA0AE2CDE01C8D4",
                        "-addext",
                        "authorityKeyIdentifier=keyid:always",
                        "-keyout",
                        "-",
                        "-out",
                        "-"});
  const std::string id = renewalId(parseCertificate(made.out));
  cr_expect_str_eq(id.c_str(), "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE");
}

Test(renewal_info, the_time_is_within_a_valid_window) {
  auto window = [](const std::string& start, const std::string& end) {
    return R"({"suggestedWindow":{"start":")" + start + R"(","end":")" + end + R"("}})";
  };
  const std::string day = window("2025-01-02T04:00:00Z", "2025-01-03T05:00:00+01:00");
  cr_expect(parseRenewalTime(day, 0) == 1'735'790'400);
  cr_expect(parseRenewalTime(day, 86'400 + 5) == 1'735'790'405);
  for (const std::string& bad :
       {window("2025-01-02T04:00:00Z", "2025-01-02T04:00:00Z"), window("", "2025-01-02T04:00:00Z"),
        std::string("[]"), std::string(R"({"suggestedWindow":7})")})
    cr_expect_not(parseRenewalTime(bad, 1).has_value(), "%s", bad.c_str());
}

Test(warning_time, comes_after_the_renewal_of_a_certificate_that_is_renewed_automatically) {
  constexpr int64_t hour = 3'600, day = 24 * hour;
  struct Case {
    int64_t days;
    bool isShared, isOrdered;
    int64_t notice;
  };
  const Case cases[] = {{64, true, true, 16 * day},   {6, true, true, 36 * hour},
                        {365, true, true, 30 * day},  {64, true, false, 30 * day},
                        {64, false, false, 16 * day}, {9, false, false, 30 * day}};
  for (const Case& each : cases) {
    Certificate certificate;
    certificate.until = each.days * day;
    certificate.isShared = each.isShared;
    cr_expect_eq(certificate.until - warningTime(certificate, each.isOrdered), each.notice);
  }
}

Test(acme, an_incomplete_account_binding_fails_before_the_server_is_asked) {
  AcmeServer server{"https://127.0.0.1:1/", ""};
  server.bindingId = "team";
  cr_expect(orderCertificate(server, "", "a.example", "").fault.starts_with("set both"));
  server.bindingKeyFile = "/dev/null";
  cr_expect(orderCertificate(server, "", "a.example", "").fault.starts_with("acme_eab_key_file"));
}
