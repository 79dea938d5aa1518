#pragma once

// The files of the web UI, and the response to a request for one. Pure.

#include <span>
#include <string>
#include <string_view>

namespace proxy {

// cmake/embed_ui.cmake writes a C array with this layout.
struct UiFile {
  const char* path;  // such as "assets/index-4f2a.js"
  const char* data;
  size_t size;
  bool isGzipped;
};

// Returns the embedded files. Only droverd links them, and only if it was built with the UI.
std::span<const UiFile> embeddedUiFiles();

struct UiResponse {
  std::string head;  // as sendAnswer() takes it
  std::string_view body;
};

// `path` is relative to /drover/ui/. Throws base::ApiError (404) for a missing file under assets/.
UiResponse uiResponse(std::span<const UiFile> files, std::string_view path);

}  // namespace proxy
