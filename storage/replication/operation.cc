#include "storage/replication/operation.h"

#include <sys/stat.h>

#include <climits>

#include "storage/replication/attributes.h"
#include "storage/replication/files.h"
#include "storage/replication/frame.h"

namespace replication {
namespace {

constexpr size_t batchSize = 1024 * 1024;
constexpr uint64_t maxFileSize = uint64_t{1} << 62;

bool isValidPath(std::string_view path) {
  for (size_t depth = 0; depth <= maxDepth; depth++) {
    const size_t slash = path.find('/');
    if (!isValidName(path.substr(0, slash))) return false;
    if (slash == path.npos) return true;
    path.remove_prefix(slash + 1);
  }
  return false;
}

bool isValid(const Operation& operation) {
  using enum Operation::Kind;
  const auto& [kind, path, size, offset, bytes] = operation;
  if (kind == special)
    return isValidPath(path) && (size == S_IFIFO || size == S_IFCHR || size == S_IFBLK);
  if (size > maxFileSize || offset > maxFileSize) return false;
  if (kind == data || kind == hole) return path.empty();
  if (kind == attributes) {
    decodeAttributes(bytes);
    return path.empty() || isValidPath(path);
  }
  if (kind == hardLink && (!isValidPath(bytes) || bytes == path)) return false;
  if (kind == symlink && (bytes.empty() || bytes.size() >= PATH_MAX || bytes.contains('\0')))
    return false;
  return isValidPath(path);
}

}  // namespace

bool isValidName(std::string_view name) {
  return !name.empty() && name.size() <= NAME_MAX && name != "." && name != ".." &&
         name.find_first_of(std::string_view("/\0", 2)) == name.npos;
}

std::vector<Operation> decodeOperations(std::string_view batch) {
  std::vector<Operation> operations;
  for (PayloadReader reader(batch); !reader.atEnd();) {
    const uint64_t kind = reader.number();
    if (kind > static_cast<uint64_t>(Operation::Kind::attributes))
      throwMalformed("unknown operation");
    operations.push_back({static_cast<Operation::Kind>(kind), reader.text(), reader.number(),
                          reader.number(), reader.text()});
    if (!isValid(operations.back())) throwMalformed("invalid operation");
  }
  return operations;
}

void BatchWriter::add(const Operation& operation) {
  appendNumber(batch_, static_cast<uint64_t>(operation.kind));
  appendText(batch_, operation.path);
  appendNumber(batch_, operation.size);
  appendNumber(batch_, operation.offset);
  appendText(batch_, operation.bytes);
  count_++;
  if (batch_.size() >= batchSize) flush();
}

void BatchWriter::flush() {
  if (!batch_.empty()) output_(batch_);
  batch_.clear();
}

}  // namespace replication
