#include "proxy/doctor_command.h"

#include <ostream>

#include "clients/cli/report.h"
#include "operations/diagnosis/doctor.h"

namespace proxy {
namespace {

base::Task<> measureAndStop(docker::Engine& engine, const Config& config,
                            diagnosis::HostFacts& facts) {
  co_await engine.loop().nextTurn();
  facts = co_await diagnosis::measureHost(engine, config.stateDir, shownSettings(config));
  engine.loop().stop();
}

}  // namespace

int doctorCommand(const Config& config, std::ostream& out) {
  base::Loop loop;
  docker::Engine engine(loop, config.engine.path, config.connectTimeout, base::HttpLimits());
  diagnosis::HostFacts facts;
  std::exception_ptr fault;
  base::Scope scope([&](std::exception_ptr thrown) {
    fault = std::move(thrown);
    loop.stop();
  });
  scope.spawn(measureAndStop(engine, config, facts));
  loop.run();
  if (fault) std::rethrow_exception(fault);

  diagnosis::Findings findings = diagnosis::checkHost(facts, shownSettings(config));
  for (diagnosis::Finding& each : findings) each.node = config.name;
  out << cli::doctorText(diagnosis::reportOf(findings, {}, ""), cli::stdoutTakesColor());
  return diagnosis::worstOf(findings) == diagnosis::Severity::failure ? 1 : 0;
}

}  // namespace proxy
