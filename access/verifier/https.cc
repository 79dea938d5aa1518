#include "access/verifier/https.h"

#include <curl/curl.h>

#include <algorithm>
#include <stdexcept>

#include "access/verifier/outcome.h"
#include "base/system_ca.h"
#include "base/url.h"

namespace verifier {
namespace {

constexpr size_t maxResponseBytes = size_t{4} << 20;
constexpr long requestSeconds = 8;

size_t appendResponse(char* bytes, size_t, size_t size, void* target) {
  auto& body = *static_cast<std::string*>(target);
  if (body.size() + size > maxResponseBytes) return 0;
  body.append(bytes, size);
  return size;
}

}  // namespace

Https::Https(const rapidjson::Value& settings) : curl_(::curl_easy_init(), ::curl_easy_cleanup) {
  CURL* curl = curl_.get();
  if (!curl || ::curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "https") != CURLE_OK)
    throw std::runtime_error("cannot initialize libcurl");
  ::curl_easy_setopt(curl, CURLOPT_TIMEOUT, requestSeconds);
  ::curl_easy_setopt(curl, CURLOPT_USERAGENT, "drover");
  ::curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, appendResponse);
  const bool hasOwnCa = !base::text(settings, "ca").empty();
  ::curl_easy_setopt(curl, CURLOPT_CAINFO, hasOwnCa ? ownCaFile : base::systemCaFile());
  if (hasOwnCa) ::curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
}

Https::Response Https::send(const std::string& url, const std::vector<std::string>& headers,
                            const std::string& form) {
  CURL* curl = curl_.get();
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> lines(
      ::curl_slist_append(nullptr, "Accept: application/json"), ::curl_slist_free_all);
  for (const std::string& each : headers) ::curl_slist_append(lines.get(), each.c_str());
  std::string body;
  char error[CURL_ERROR_SIZE] = "";
  ::curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
  ::curl_easy_setopt(curl, CURLOPT_HTTPHEADER, lines.get());
  ::curl_easy_setopt(curl, CURLOPT_WRITEDATA, &body);
  ::curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error);
  if (form.empty()) {
    ::curl_easy_setopt(curl, CURLOPT_HTTPGET, 1L);
  } else {
    ::curl_easy_setopt(curl, CURLOPT_COPYPOSTFIELDS, form.c_str());
  }
  const CURLcode code = ::curl_easy_perform(curl);
  ::curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, nullptr);
  if (code == CURLE_WRITE_ERROR) throw std::runtime_error(url + ": the response exceeds 4 MiB");
  if (code != CURLE_OK)
    throw std::runtime_error(url + ": " + (*error ? error : ::curl_easy_strerror(code)));
  Response response{0, base::parseJson(body)};
  ::curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &response.status);
  return response;
}

rapidjson::Document Https::get(const std::string& url, const std::vector<std::string>& headers) {
  Response response = send(url, headers, "");
  if (response.status != 200)
    throw std::runtime_error(url + ": status " + std::to_string(response.status));
  if (response.json.HasParseError()) throw std::runtime_error(url + ": the response is not JSON");
  return std::move(response.json);
}

std::string formOf(std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
  std::string form;
  for (const auto& [name, value] : fields) {
    form.append(form.empty() ? "" : "&").append(name).append("=");
    form.append(base::encodeQueryValue(value));
  }
  return form;
}

std::string bearerHeader(const rapidjson::Value& tokens) {
  const std::string_view token = base::text(tokens, "access_token");
  if (token.empty() || !std::ranges::all_of(token, [](char c) { return c >= ' ' && c <= '~'; }))
    throw std::runtime_error("the provider sent no valid access token");
  return std::string("Authorization: Bearer ").append(token);
}

}  // namespace verifier
