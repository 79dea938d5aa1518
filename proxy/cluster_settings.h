#pragma once

// Stores settings for the whole cluster, and has this node apply them. Every node checks a change
// before it is stored. Each node reverts an unconfirmed change by its own clock, without a quorum.

#include "cluster/catalog/context.h"
#include "proxy/shared_settings.h"

namespace proxy {

class ClusterSettings {
 public:
  // The process that has the settings.
  class Host {
   public:
    virtual ~Host() = default;
    // Both throw std::runtime_error with the reason.
    virtual void checkSettings(const api::TextMap& values, bool isForced) const = 0;
    virtual void applySettings(const api::TextMap& values) = 0;
    // Returns the shared settings that this node's file or flags have.
    virtual api::TextMap ownSettings() const = 0;
  };

  // `context` must outlive it.
  explicit ClusterSettings(catalog::Context& context);

  // `host` must stay for as long as the loop runs. Without one, nothing is applied.
  void setHost(Host& host) { host_ = &host; }
  // Applies the stored values. It is retried if it fails.
  void apply();
  // Returns why the values are not in force on this node, or an empty string.
  const std::string& error() const { return error_; }
  // Returns the names of the stored settings for which this node has another value of its own.
  api::Texts overridden() const;
  // Returns the values without a change that is still pending.
  api::TextMap confirmed() const;
  // Stores the values of a backup that settingsToRestore() selects, and returns a warning for each
  // that it stores or leaves out. Throws base::ApiError if the nodes cannot check or store them.
  base::Task<api::Texts> restore(storage::SettingsRestore request);

 private:
  SharedSettings stored() const;
  std::string check(const std::string& request) const;
  std::string state() const;
  base::Task<> checkOnAllNodes(api::TextMap before, api::TextMap after, bool isForced);
  base::Task<> add(api::TextMap values);
  base::Task<> replace(SharedSettings current, SharedSettings next);
  base::Task<api::ClusterSettings> list();
  base::Task<api::ClusterSettings> change(const catalog::ApiRequest& request,
                                          const api::SettingChanges& body);
  base::Task<api::ClusterSettings> endPending(const catalog::ApiRequest& request, bool isKept);

  catalog::Context& context_;
  Host* host_ = nullptr;
  std::string error_;
  catalog::Controller controller_;
};

}  // namespace proxy
