#pragma once

// Reader of our own labels for balancing, io.drover.lb.NAME.*. Internal to routes.cc.

#include "labels/routes.h"

namespace labels {

// Adds what they ask for; what has no effect here is said in the warnings. Throws Problem.
void readBalanceLabels(const RouteSource& source, Routes& routes);

// For the reference: each key and its meaning, as rows of a table in Markdown.
std::string balanceLabelRows();

}  // namespace labels
