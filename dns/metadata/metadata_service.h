#pragma once

// Answers this host's containers at http://rancher-metadata/, and at http://drover/: what they are
// and whom they work with, without the Engine API. Only those on the cluster's networks.

#include <optional>
#include <string>
#include <vector>

#include "base/answer_server.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "cluster/catalog/container_index.h"
#include "cluster/catalog/record_feed.h"
#include "cluster/nodes.h"
#include "dns/metadata/metadata_answer.h"
#include "dns/metadata/metadata_tree.h"
#include "dns/name_service.h"
#include "overlay/model/service_address.h"

namespace metadata {

class MetadataService {
 public:
  struct Parts {
    base::Loop& loop;
    const cluster::Nodes& nodes;
    const catalog::ContainerIndex& index;
    const dns::NameService& names;  // knows who asks
    base::Log& log;
    bool isOn = false;  // networks span
    uint16_t port = overlay::metadataPort.served;
  };
  // All must outlive it.
  explicit MetadataService(Parts parts);
  MetadataService(const MetadataService&) = delete;
  MetadataService& operator=(const MetadataService&) = delete;

  // Serves while this node is in a cluster. The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);

  // What a client gets.
  base::Task<base::AnswerServer::Answer> answer(base::AnswerServer::Question question);

 private:
  void listen();
  void changed();
  std::optional<std::string> find(const overlay::Address& from, Version version,
                                  const std::vector<std::string>& path, Form form) const;

  Parts parts_;
  const std::string life_;  // no version is that of an earlier one
  uint64_t changes_ = 0;
  base::Event changed_;
  base::Timer soon_;
  bool isSoon_ = false;
  base::Timer again_;
  bool wasRefused_ = false;
  std::optional<base::AnswerServer> server_;
};

}  // namespace metadata
