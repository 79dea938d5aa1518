#include "proxy/http/ui_files.h"

#include <utility>

#include "base/api_error.h"

extern "C" {
[[gnu::weak]] extern const proxy::UiFile droverUiFiles[];
[[gnu::weak]] extern const size_t droverUiFileCount;
}

namespace proxy {
namespace {

// xterm.js and CodeMirror inject styles.
constexpr std::string_view uiSecurityHeaders =
    "Content-Security-Policy: default-src 'self'; style-src 'self' 'unsafe-inline'; "
    "img-src 'self' data:; base-uri 'none'; frame-ancestors 'none'\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "Referrer-Policy: no-referrer\r\n";

constexpr std::string_view pageWithoutUi =
    "<!doctype html>\n<html lang=\"en\">\n<title>drover</title>\n"
    "<p>This droverd was built without the web UI. Install Node.js and npm, and build it again "
    "with <code>cmake --preset release -DDROVER_UI=ON</code>.</p>\n</html>\n";

constexpr std::pair<std::string_view, std::string_view> uiMediaTypes[] = {
    {".html", "text/html; charset=utf-8"},
    {".js", "text/javascript; charset=utf-8"},
    {".css", "text/css; charset=utf-8"},
    {".txt", "text/plain; charset=utf-8"},
    {".json", "application/json"},
    {".svg", "image/svg+xml"},
    {".png", "image/png"},
    {".woff2", "font/woff2"}};

std::string_view uiMediaType(std::string_view path) {
  for (const auto& [suffix, type] : uiMediaTypes) {
    if (path.ends_with(suffix)) return type;
  }
  return "application/octet-stream";
}

// The names of these files contain a hash of their content.
bool isUiAsset(std::string_view path) {
  return path.starts_with("assets/");
}

const UiFile* findUiFile(std::span<const UiFile> files, std::string_view path) {
  for (const UiFile& each : files) {
    if (each.path == path) return &each;
  }
  return nullptr;
}

UiResponse uiResponseOf(const UiFile& file) {
  std::string head = "HTTP/1.1 200 OK\r\nContent-Type: ";
  head.append(uiMediaType(file.path)).append("\r\nCache-Control: ");
  head.append(isUiAsset(file.path) ? "max-age=31536000, immutable\r\n" : "no-cache\r\n");
  if (file.isGzipped) head.append("Content-Encoding: gzip\r\n");
  head.append(uiSecurityHeaders);
  return {std::move(head), {file.data, file.size}};
}

}  // namespace

std::span<const UiFile> embeddedUiFiles() {
  if (&droverUiFileCount == nullptr) return {};
  return {&droverUiFiles[0], droverUiFileCount};
}

UiResponse uiResponse(std::span<const UiFile> files, std::string_view path) {
  if (const UiFile* file = findUiFile(files, path)) return uiResponseOf(*file);
  if (isUiAsset(path))
    throw base::ApiError(404, "no such file in this version of the web UI; reload the page");
  if (const UiFile* index = findUiFile(files, "index.html")) return uiResponseOf(*index);
  return uiResponseOf({"index.html", pageWithoutUi.data(), pageWithoutUi.size(), false});
}

}  // namespace proxy
