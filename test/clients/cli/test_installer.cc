#include <criterion/criterion.h>

#include "base/base64.h"
#include "base/command.h"
#include "clients/cli/installer.h"

// EC2 limits user data to 16 KiB.
Test(installer, user_data_has_a_working_installer_and_fits_the_limit) {
  cli::Words arguments{"--package", "https://files.example/drover/drover_0.1.0-1_x86_64.tar",
                       "--sha256", std::string(64, 'a')};
  for (int i = 0; i < 5; ++i) arguments.insert(arguments.end(), {"--join", "192.168.100.100:2377"});
  const std::string text = cli::joinUserData(arguments, std::string(85, 't'));
  cr_expect_leq(text.size(), 16u * 1024, "%zu bytes", text.size());

  const size_t start = text.rfind(' ') + 1;
  const auto compressed = base::fromBase64(text.substr(start, text.size() - start - 1));
  cr_assert(compressed);
  const base::CommandResult help =
      base::runCommand({"sh", "-c", "gunzip | sh -s -- --help"}, *compressed);
  cr_expect(help.status == 0 && help.out.starts_with("usage: "), "%s", help.err.c_str());
}
