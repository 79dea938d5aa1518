#include <criterion/criterion.h>

#include "clients/cli/installer.h"

// EC2 limits user data to 16 KiB.
Test(installer, user_data_has_the_code_of_one_kind_and_fits_the_limit) {
  for (const bool isContainer : {false, true}) {
    cli::Words arguments{"--package", "https://files.example/drover/drover_0.1.0-1_x86_64.tar",
                         "--sha256", std::string(64, 'a')};
    for (int i = 0; i < 3; ++i)
      arguments.insert(arguments.end(), {"--join", "192.168.100.100:2377"});
    if (isContainer) arguments.emplace_back("--container");
    const std::string text = cli::joinUserData(arguments, std::string(85, 't'));
    cr_expect_leq(text.size(), 16u * 1024, "%zu bytes", text.size());
    cr_expect_eq(text.find("install_image()") != text.npos, isContainer);
    cr_expect_eq(text.find("install_package()") != text.npos, !isContainer);
  }
}
