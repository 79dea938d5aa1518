#include "clients/cli/prompts.h"

#include <signal.h>
#include <termios.h>
#include <unistd.h>

#include <iostream>

namespace cli {
namespace {

constexpr size_t maxPasswordInput = 64 * 1024;  // bytes; a registry's token can be long

// Turns off the terminal's echo for as long as it exists, or until Ctrl-C ends the program.
class HiddenInput {
 public:
  HiddenInput() {
    struct sigaction action {};
    action.sa_handler = [](int number) {
      setEcho(true);
      ::signal(number, SIG_DFL);
      ::raise(number);
    };
    ::sigaction(SIGINT, &action, &previous_);
    setEcho(false);
  }
  HiddenInput(const HiddenInput&) = delete;
  HiddenInput& operator=(const HiddenInput&) = delete;
  ~HiddenInput() {
    setEcho(true);
    ::sigaction(SIGINT, &previous_, nullptr);
  }

 private:
  static void setEcho(bool isOn) {
    termios mode{};
    if (::tcgetattr(STDIN_FILENO, &mode) != 0) return;
    mode.c_lflag = isOn ? mode.c_lflag | ECHO : mode.c_lflag & ~tcflag_t{ECHO};
    ::tcsetattr(STDIN_FILENO, TCSANOW, &mode);
  }

  struct sigaction previous_ {};
};

std::string passwordFromStdin() {
  std::string line;
  for (char each = 0; std::cin.get(each) && each != '\n'; line += each) {
    if (line.size() == maxPasswordInput)
      throw std::runtime_error("the password on stdin is longer than 64 KiB");
  }
  if (line.ends_with('\r')) line.pop_back();
  return line;
}

}  // namespace

bool hasTerminal() {
  return ::isatty(STDIN_FILENO) == 1;
}

std::string askLine(Context& context, const std::string& prompt) {
  context.err << prompt << std::flush;
  std::string line;
  if (std::getline(std::cin, line)) return line;
  context.err << "\n";
  throw std::runtime_error("canceled");
}

std::string askHidden(Context& context, const std::string& prompt) {
  const HiddenInput hidden;
  std::string line = askLine(context, prompt);
  context.err << "\n";
  return line;
}

std::string readPassword(Context& context, const std::string& prompt) {
  const bool isPiped = context.has("password-stdin");
  if (!isPiped && !hasTerminal())
    throw UsageError("cannot ask for a password without a terminal; use --password-stdin");
  std::string password = isPiped ? passwordFromStdin() : askHidden(context, prompt);
  if (password.empty()) throw std::runtime_error("the password is empty");
  return password;
}

std::string readNewPassword(Context& context, const std::string& prompt) {
  std::string password = readPassword(context, prompt);
  if (!context.has("password-stdin") && askHidden(context, "Repeat the password: ") != password)
    throw std::runtime_error("the passwords do not match");
  return password;
}

}  // namespace cli
