#include "clients/cli/reply.h"

#include "base/http.h"

namespace cli {

const Json& sentMember(const Json& sent, const base::JsonType& type, const void* object,
                       const void* member) {
  static const Json null;
  const Json* found = &null;
  if (!sent.IsObject()) return null;
  const auto fields = base::Fields::of(type, const_cast<void*>(object));
  // As in decoding, the last member with one of the field's names counts.
  for (const auto& each : sent.GetObject()) {
    for (const base::Fields::Field& field : fields) {
      if (field.value == member && base::equalsIgnoreCase(field.name, base::asText(each.name)))
        found = &each.value;
    }
  }
  return *found;
}

}  // namespace cli
