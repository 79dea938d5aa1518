#include "workloads/services/spec/scheduled_jobs.h"

#include "workloads/services/spec/spec_json.h"

namespace services {

labels::CronJobs cronJobsOf(const ServiceSpec& spec) {
  labels::Labels all;
  const rapidjson::Value& own = spec.json;
  for (const rapidjson::Value* from : {&own, &part(part(own, "TaskTemplate"), "ContainerSpec")}) {
    for (const auto& each : base::textMap(*from, "Labels")) {
      if (labels::isCronLabel(each.first)) all.insert(each);
    }
  }
  return labels::cronJobsOf(all);
}

// A server must not stop running because its schedule lacks a command.
std::string cronError(const ServiceSpec& spec) {
  const labels::CronJobs cron = cronJobsOf(spec);
  if (cron.problem) return cron.problem->message();
  const Spec asked = readSpec(spec);
  const bool isJobService = isJob(asked.mode);
  if (asked.isScheduled && asked.mode == Mode::replicatedJob && asked.replicas == 0)
    return "io.drover.cron.schedule: a job with 0 replicas would run nothing; to pause it, set the "
           "schedule to off";
  if (cron.ofService() && !isJobService)
    return "io.drover.cron.schedule: needs io.drover.cron.command, or a service with the mode "
           "replicated-job or global-job";
  if (isJobService && cron.jobs.size() > (cron.ofService() ? 1U : 0U))
    return "io.drover.cron.command: needs a running container, which a job service does not have";
  return {};
}

// Without a limit on its attempts, a run that fails would never end.
void applySchedule(const ServiceSpec& given, Spec& spec) {
  const labels::CronJobs cron = cronJobsOf(given);
  const labels::CronJob* job = cron.ofService();
  if (job && job->swarmReplicas > 0 && !isJob(spec.mode)) {
    spec.mode = isGlobal(spec.mode) ? Mode::globalJob : Mode::replicatedJob;
    if (!isGlobal(spec.mode)) spec.replicas = spec.concurrency = job->swarmReplicas;
  }
  if (job && spec.mode == Mode::replicatedJob && spec.replicas == 0)
    spec.replicas = spec.concurrency = job->swarmReplicas;
  spec.isScheduled = job && isJob(spec.mode);
  if (spec.isScheduled && spec.restart.maxAttempts == 0)
    spec.restart.condition = RestartPolicy::Condition::none;
}

}  // namespace services
