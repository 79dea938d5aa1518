#include "docker/rendered_lists.h"

#include <algorithm>
#include <cstdio>
#include <functional>

namespace docker {
namespace {

// Clients ask for few kinds of lists again and again.
constexpr size_t maxKept = 8;

std::string tagOf(std::string_view body) {
  char text[40];
  std::snprintf(text, sizeof text, "\"%zx-%zx\"", std::hash<std::string_view>()(body), body.size());
  return text;
}

}  // namespace

bool RenderedLists::Kept::isCurrent(const ContainerTable& cache, int64_t now) const {
  return list.body && version == cache.version() && from <= now && now < until;
}

RenderedLists::Kept& RenderedLists::find(std::string_view query, const ListForm& form) {
  auto found = std::find_if(kept_.begin(), kept_.end(), [&](const Kept& each) {
    return each.query == query && each.form == form;
  });
  if (found == kept_.end()) {
    if (kept_.size() == maxKept) kept_.pop_back();
    found = kept_.insert(kept_.end(), Kept{std::string(query), form});
  }
  std::rotate(kept_.begin(), found, found + 1);
  return kept_.front();
}

RenderedList RenderedLists::render(const ContainerTable& cache, std::string_view query,
                                   const ListQuery& parsed, int64_t now, const ListForm& form) {
  Kept& kept = find(query, form);
  if (kept.isCurrent(cache, now)) return kept.list;
  ContainerTable::Rendering made = cache.render(parsed, now, form);
  kept.version = cache.version();
  kept.from = now;
  kept.until = made.sameUntil;
  if (!kept.list.body || *kept.list.body != made.body) {
    kept.list.tag = tagOf(made.body);
    kept.list.body = std::make_shared<const std::string>(std::move(made.body));
  }
  return kept.list;
}

// One that is asked for so is in use, and kept as if it was rendered.
bool RenderedLists::isStill(const ContainerTable& cache, std::string_view query, int64_t now,
                            const ListForm& form, std::string_view tag) {
  const Kept& kept = find(query, form);
  return kept.isCurrent(cache, now) && kept.list.tag == tag;
}

}  // namespace docker
