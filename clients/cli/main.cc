// docker-drover: the Docker CLI plugin as a program of its own, for workstations.

#include <openssl/crypto.h>

#include <iostream>

#include "clients/cli/cli.h"

#ifdef DROVER_STATIC_GLIBC
#include <nss.h>
#endif

int main(int argc, char** argv) {
  // The host's configuration of both libraries can name modules, which a static program cannot
  // load.
#ifdef DROVER_STATIC_GLIBC
  ::__nss_configure_lookup("hosts", "files dns");
#endif
  ::OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  try {
    return cli::run({argv, argv + argc});
  } catch (const std::exception& error) {
    std::cerr << error.what() << "\n";
    return 1;
  }
}
