#include "labels/cron.h"

#include <algorithm>
#include <map>

#include "labels/command.h"
#include "labels/words.h"

namespace labels {
namespace {

constexpr size_t maxCronJobs = 20, maxCronName = 40;

struct CronDraft {
  CronJob job;
  std::optional<TimeZone> zone;
};

struct CronOption {
  const char* name;
  void (*read)(std::string_view value, CronDraft& draft);
};

void readCronSchedule(std::string_view value, CronDraft& draft) {
  draft.job.schedule = Schedule::parseForJob(value);
  draft.job.scheduleText = trimmed(value);
}

constexpr CronOption cronOptions[] = {
    {"schedule", readCronSchedule},
    {"timezone", [](std::string_view value, CronDraft& to) { to.zone = TimeZone::parse(value); }},
    {"command",
     [](std::string_view value, CronDraft& to) {
       to.job.command = commandIn(value);
       if (to.job.command.empty()) throw BadValue{0, "is empty"};
     }},
    {"timeout",
     [](std::string_view value, CronDraft& to) {
       to.job.timeout =
           boundedDuration(value, "from 1s to 30d", std::chrono::seconds(1), std::chrono::days(30));
     }},
    {"catch-up",
     [](std::string_view value, CronDraft& to) {
       to.job.catchUp = meansOff(value) ? std::chrono::milliseconds(0)
                                        : boundedDuration(value, "of at most 7d, or off", {},
                                                          std::chrono::days(7));
     }},
    {"overlap", [](std::string_view value, CronDraft& to) {
       to.job.replaces =
           chosen<bool>(value, "overlap policy", {{"skip", false}, {"replace", true}});
     }}};

bool isCronName(std::string_view name) {
  return !name.empty() && name.size() <= maxCronName &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == name.npos;
}

// Throws Problem or BadValue.
void readCronLabel(const std::string& key, std::string_view value,
                   std::map<std::string, CronDraft>& drafts) {
  const std::string rest = key.substr(cronPrefix.size());
  const size_t dot = rest.rfind('.');
  const std::string name = dot == rest.npos ? "" : rest.substr(0, dot),
                    option = rest.substr(dot + 1);
  if (dot != rest.npos && !isCronName(name))
    throw Problem{key, 0, "the name of a job has at most 40 lowercase letters, digits, '-' and '_'",
                  ""};
  std::vector<std::string> known;
  for (const CronOption& each : cronOptions) {
    if (option == each.name) return each.read(value, drafts[name]);
    known.emplace_back(each.name);
  }
  const std::string nearest = unknownWord(0, option, "option", known).nearest;
  throw Problem{key, 0, "unknown label",
                nearest.empty() ? "" : key.substr(0, key.size() - option.size()) + nearest};
}

// Its labels on registries have no meaning here: a job runs the image that was deployed.
void readSwarmCronjobLabel(const std::string& key, std::string_view value, CronDraft& draft) {
  constexpr uint64_t maxReplicas = 1000;
  const std::string option = key.substr(swarmCronjobPrefix.size());
  draft.job.swarmReplicas = std::max<uint64_t>(draft.job.swarmReplicas, 1);
  if (option == "schedule") readCronSchedule(value, draft);
  if (option == "skip-running") draft.job.replaces = !yesOrNo(value);
  if (option != "replicas") return;
  draft.job.swarmReplicas = parseCount(value).value_or(0);
  if (draft.job.swarmReplicas == 0 || draft.job.swarmReplicas > maxReplicas)
    throw BadValue{0, shown(value) + " is not a number from 1 to 1000"};
}

CronJob completedJob(const std::string& name, CronDraft draft) {
  const std::string prefix = std::string(cronPrefix) + (name.empty() ? "" : name + ".");
  CronJob& job = draft.job;
  job.name = name;
  if (job.scheduleText.empty())
    throw Problem{(job.swarmReplicas > 0 ? std::string(swarmCronjobPrefix) : prefix) + "schedule",
                  0, "is missing", ""};
  if (job.command.empty() && !name.empty()) throw Problem{prefix + "command", 0, "is missing", ""};
  if (!job.command.empty() && job.swarmReplicas > 0)
    throw Problem{prefix + "command", 0,
                  "cannot be combined with swarm.cronjob.enable; give the job a name", ""};
  const std::string& text = job.scheduleText;
  const bool isInterval =
      text.starts_with("@every") || (text[0] != '@' && text.find_first_of(" \t") == text.npos);
  if (draft.zone && (text.starts_with("CRON_TZ=") || text.starts_with("TZ=")))
    throw Problem{prefix + "timezone", 0, "cannot be combined with a time zone in the schedule",
                  ""};
  if (draft.zone && isInterval && job.schedule.isOn())
    throw Problem{prefix + "timezone", 0,
                  "has no effect on an interval; use cron fields, or a schedule such as @daily",
                  ""};
  if (draft.zone) job.schedule.zone = *draft.zone;
  return std::move(job);
}

}  // namespace

const CronJob* CronJobs::ofService() const {
  return !jobs.empty() && jobs.front().command.empty() ? &jobs.front() : nullptr;
}

CronJobs cronJobsOf(const Labels& labels) {
  const auto enable = labels.find("swarm.cronjob.enable");
  const bool isSwarmCronjob = enable != labels.end() && parseBoolean(enable->second) == true;
  std::map<std::string, CronDraft> drafts;
  CronJobs result;
  try {
    // drover's labels are read last, so that they override those of swarm-cronjob.
    for (const std::string_view prefix : {swarmCronjobPrefix, cronPrefix}) {
      for (const auto& [key, value] : labels) {
        if (!key.starts_with(prefix)) continue;
        try {
          if (prefix == cronPrefix) {
            readCronLabel(key, value, drafts);
          } else if (isSwarmCronjob) {
            readSwarmCronjobLabel(key, value, drafts[""]);
          }
        } catch (const BadValue& bad) {
          throw Problem{key, characterAt(value, bad.at), bad.what, bad.nearest};
        }
        if (drafts.size() > maxCronJobs) throw Problem{key, 0, "there can be at most 20 jobs", ""};
      }
    }
    for (auto& [name, draft] : drafts) result.jobs.push_back(completedJob(name, std::move(draft)));
  } catch (const Problem& problem) {
    return {{}, problem};
  }
  return result;
}

}  // namespace labels
