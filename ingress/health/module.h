#pragma once

// Builds and connects the classes of this folder.

#include "ingress/health/health_events.h"
#include "ingress/health/local_health.h"
#include "ingress/health/observations.h"
#include "ingress/health/observer.h"
#include "ingress/module.h"

namespace health {

struct Module {
  Module(catalog::Context& c, const overlay::Module& overlay, const ingress::Module& ingress);

  Observations observations;
  HealthEvents events;
  Observer observer;
  LocalHealth local;
};

}  // namespace health
