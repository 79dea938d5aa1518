#pragma once

// Streams the logs of several containers, wherever they run, in the order of time. Containers that
// appear later are included.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "docker/query.h"
#include "proxy/api/api_context.h"
#include "proxy/api/kept_log_calls.h"
#include "proxy/merge/merge_logs.h"

namespace proxy {

struct LogSource {
  std::string container, node;  // IDs
  std::string details;          // what its lines start with if the client requests details
  bool resumes = false;         // it is running, so a stream that has ended is opened again
  uint64_t version = 0;  // a change also opens the stream again, since it may have run briefly
};

class MergedLogs {
 public:
  // `sources` is called again and again while the client follows.
  using Sources = std::function<std::vector<LogSource>()>;
  MergedLogs(const ApiContext& parts, Sources sources, docker::Query query, LogFormat format);

  // These logs of removed containers come first, one after the other. `calls` must outlive it.
  void prepend(KeptLogCalls& calls, std::vector<KeptSource> kept);

  // The stream begins with this line on stderr. `details` is as in LogSource.
  void warn(const std::string& details, const std::string& text);

  // Streams until all logs have ended, or the client disconnects. A non-admin gets no logs of
  // protected containers.
  base::Task<> run(Exchange& exchange, std::string_view common, std::string_view version);

 private:
  base::Task<> sendKept(Exchange& exchange);
  base::Task<> fetchKept(KeptSource source, std::optional<std::string>& frames);
  base::Task<> takePiece(std::string container, std::string piece);
  void followNew();
  base::Task<> follow(LogSource source, cluster::Node node, std::string target);
  base::Task<> read(std::string container, cluster::Node node, std::string target);
  std::string targetOf(const std::string& container, const std::string& since) const;
  base::Task<> news();
  LogMerger::Time now() const { return parts_.loop.now().time_since_epoch(); }

  struct Followed {
    std::optional<base::Time> endedAt;  // nothing while its stream is open
    std::string since;                  // where its next stream starts, as the engine takes it
    uint64_t version = 0;               // of its source when the last stream was opened
  };

  ApiContext parts_;
  Sources sources_;
  KeptLogCalls* keptCalls_ = nullptr;
  std::vector<KeptSource> kept_;
  std::string warnings_;
  docker::Query query_;
  LogFormat format_;
  LogMerger merger_;
  std::map<std::string, Followed> followed_;  // by container
  bool isBegun_ = false;
  bool skipsProtected_ = false;  // the client is not an admin
  base::Event news_, room_;
  base::Scope streams_;
};

}  // namespace proxy
