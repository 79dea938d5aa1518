#pragma once

// Node pools, DNS zones, and the providers behind them.

#include "clients/api/common.h"

namespace api {

struct ProviderOption {
  Text name, description, fallback;
  bool isRequired = false;
  void fields(Fields& f) {
    f("Name", name)("Description", description)("Default", fallback)("Required", isRequired);
  }
};

struct Provider {
  Text name;
  std::optional<Text> error, kind, description, secret;
  std::optional<std::vector<ProviderOption>> options;
  std::optional<bool> takesOtherOptions, needsSecret;
  void fields(Fields& f) {
    f("Name", name)("Error", error, "Why it does not describe itself. The rest is then missing.");
    f("Kind", kind)("Description", description)("Options", options);
    f("OtherOptions", takesOtherOptions)("Secret", secret)("SecretRequired", needsSecret);
  }
};

struct ProviderAccount {
  Text provider;
  TextMap options;
  Text secret;
  void fields(Fields& f) { f("Provider", provider)("Options", options)("Secret", secret); }
};

struct ProviderAccountChange {
  std::optional<Text> provider, secret;
  MapChanges options;
  void fields(Fields& f) {
    f("Provider", provider)("Options", options, "Merged; null removes one.");
    f("Secret", secret, "The name of a secret.");
  }
};

struct InstallOptions {
  Text package, sha256, version, advertise;
  Texts settings;
  bool noDocker = false, container = false;
  void fields(Fields& f) {
    f("Package", package)("SHA256", sha256)("Version", version)("Advertise", advertise);
    f("Settings", settings)("NoDocker", noDocker)("Container", container);
  }
};

struct InstallOptionsChange {
  std::optional<Text> package, sha256, version, advertise;
  std::optional<Texts> settings;
  std::optional<bool> noDocker, container;
  void fields(Fields& f) {
    f("Package", package)("SHA256", sha256)("Version", version)("Advertise", advertise);
    f("Settings", settings)("NoDocker", noDocker)("Container", container);
  }
};

struct PoolSpec : ProviderAccountChange {
  std::optional<Text> name, cooldown;
  MapChanges labels;
  std::optional<uint64_t> min, max, cpu, nodeNanoCpus, nodeMemory;
  std::optional<bool> isPaused;
  std::optional<InstallOptionsChange> install;
  void fields(Fields& f) {
    ProviderAccountChange::fields(f("Name", name));
    f("Labels", labels, "Merged; null removes one.")("Min", min)("Max", max);
    f("CPU", cpu, "The target in percent, or 0.")("Cooldown", cooldown);
    f("NodeNanoCPUs", nodeNanoCpus)("NodeMemory", nodeMemory)("Paused", isPaused);
    f("Install", install);
  }
};

struct PoolSize {
  std::optional<uint64_t> size;
  void fields(Fields& f) { f("Size", size).required(); }
};

struct PoolInstance {
  Text name, state;
  int64_t since = 0;
  Text providerId, address, nodeId, nodeName, message;
  void fields(Fields& f) {
    f("Name", name)("State", state).oneOf("creating joining ready draining deleting");
    f("Since", since, unixTime)("ProviderID", providerId)("Address", address)("NodeID", nodeId);
    f("NodeName", nodeName)("Message", message);
  }
};

struct PoolDecision {
  int64_t time = 0;
  Text action, instance, reason;
  void fields(Fields& f) {
    f("Time", time, unixTime)("Action", action)("Instance", instance)("Reason", reason);
  }
};

struct Pool : ProviderAccount {
  Text id, createdAt, name, cooldown, state, message;
  TextMap labels;
  uint64_t min = 0, max = 0, cpu = 0, nodeNanoCpus = 0, nodeMemory = 0, size = 0, ready = 0;
  bool isPaused = false, isBlocked = false;
  InstallOptions install;
  std::vector<PoolInstance> instances;
  std::vector<PoolDecision> decisions;
  void fields(Fields& f) {
    ProviderAccount::fields(f("ID", id)("CreatedAt", createdAt)("Name", name));
    f("Labels", labels)("Min", min)("Max", max)("CPU", cpu)("Cooldown", cooldown);
    f("NodeNanoCPUs", nodeNanoCpus)("NodeMemory", nodeMemory)("Paused", isPaused);
    f("Install", install)("Size", size)("Ready", ready);
    f("State", state).oneOf("ready scaling paused failing removing")("Message", message);
    f("Blocked", isBlocked, "It cannot shrink without the user's help.");
    f("Instances", instances)("Decisions", decisions);
  }
};

struct ZoneSpec : ProviderAccountChange {
  std::optional<Text> name, target;
  std::optional<uint64_t> ttl;
  std::optional<bool> isPrivate;
  void fields(Fields& f) {
    ProviderAccountChange::fields(f("Name", name));
    f("TTL", ttl)("Private", isPrivate, "Publishes private addresses.");
    f("Target", target, "The target of CNAME records; empty for A and AAAA records.");
  }
};

struct Zone : ProviderAccount {
  Text id, name, target, createdAt, state, message;
  uint64_t ttl = 0, names = 0, conflicts = 0;
  bool isPrivate = false;
  int64_t syncedAt = 0;
  void fields(Fields& f) {
    ProviderAccount::fields(f("ID", id)("Name", name));
    f("TTL", ttl)("Private", isPrivate)("Target", target)("CreatedAt", createdAt);
    f("State", state).oneOf("pending synced failing removing")("Message", message);
    f("SyncedAt", syncedAt, unixTime)("Names", names)("Conflicts", conflicts);
  }
};

struct RecordSet {
  Text name, type;
  uint64_t ttl = 0;
  Texts values;
  std::optional<bool> isOutdated;
  void fields(Fields& f) {
    f("Name", name)("Type", type)("TTL", ttl)("Values", values)("Outdated", isOutdated);
  }
};

struct ZoneName {
  Text name, state, message;
  Texts sources;
  std::vector<RecordSet> records;
  void fields(Fields& f) {
    f("Name", name)("State", state).oneOf("published pending conflict withheld expiring");
    f("Message", message)("Sources", sources)("Records", records);
  }
};

}  // namespace api
