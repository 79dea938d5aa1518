// The labels of a create request, apart from those of its image.

#include <criterion/criterion.h>

#include "docker/protection.h"
#include "docker/requested_labels.h"

Test(docker_requested_labels, an_images_label_stays_one_when_the_container_is_created_again) {
  docker::CreateRequest created(R"({"Labels":{"own":"1","drover.requested":"+"}})");
  docker::markRequestedLabels(created);
  created.setLabel("inherited", "2");  // as the engine does
  cr_expect(docker::requestedLabels(created.labels()) == (docker::LabelPairs{{"own", "1"}}));

  docker::CreateRequest again(docker::withSpecMark(created.body()));
  again.setLabel("added", "3");
  docker::markRequestedLabels(again);
  cr_expect(docker::requestedLabels(again.labels()) ==
            (docker::LabelPairs{{"own", "1"}, {"added", "3"}}));
  cr_expect(docker::withoutProtectionMarks(again.body()) ==
            R"({"Labels":{"inherited":"2","own":"1","added":"3"}})");
}

Test(docker_requested_labels, all_labels_count_without_a_mark) {
  const docker::LabelPairs given{{"a", "1"}, {"drover.requested", ""}};
  cr_expect(docker::requestedLabels(given) == (docker::LabelPairs{{"a", "1"}}));
}
