#pragma once

// Builds and connects the classes of this folder.

#include "dns/metadata/metadata_service.h"
#include "dns/module.h"

namespace metadata {

struct Module {
  Module(catalog::Context& c, const overlay::Module& overlay, const dns::Module& dns, uint16_t port)
      : service({c.loop, c.nodes, c.index, dns.names, c.log, overlay.isOn, port}) {
    service.follow(c.feed);
  }

  MetadataService service;
};

}  // namespace metadata
