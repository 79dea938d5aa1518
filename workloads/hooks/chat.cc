#include "workloads/hooks/chat.h"

#include "base/json.h"
#include "base/utf8.h"
#include "docker/query.h"

namespace hooks {
namespace {

// Discord accepts 2,000 characters, Telegram 4,096, and ntfy 4,096 bytes.
constexpr size_t maxChatText = 1'900;  // bytes

std::string chatText(const Event& event) {
  if (event.text.size() <= maxChatText) return event.text;
  return std::string(base::truncatedUtf8(event.text, maxChatText)) + "…";
}

std::string telegramChatOf(std::string_view url) {
  const size_t query = url.find('?');
  return query == std::string_view::npos
             ? ""
             : docker::parseQuery(url.substr(query + 1)).value("chat_id");
}

}  // namespace

std::string flawOfChat(const Hook& hook) {
  const std::string_view url = hook.url;
  if (hook.body == telegramBody && (!url.contains("/sendMessage?") || telegramChatOf(url).empty()))
    return "the URL for telegram must be "
           "https://api.telegram.org/botTOKEN/sendMessage?chat_id=CHAT";
  const std::string_view path = url.substr(0, url.find('?'));
  const size_t topic = path.find('/', path.find("//") + 2);
  if (hook.body == ntfyBody && (topic == std::string_view::npos || topic + 1 == path.size()))
    return "the URL for ntfy must end with the topic, as in https://ntfy.sh/TOPIC";
  return {};
}

std::optional<std::string> chatMessage(const Hook& hook, const Event& event) {
  if (hook.body == ntfyBody) return chatText(event);
  base::JsonWriter json;
  if (hook.body == telegramBody) {
    json.object().member("chat_id", telegramChatOf(hook.url)).member("text", chatText(event));
    return json.endObject().text();
  }
  if (hook.body != discordBody) return std::nullopt;
  // A container's name or log must not be able to notify @everyone.
  const rapidjson::Document noMentions = base::parseJson(R"({"parse":[]})");
  const rapidjson::Value& mentions = noMentions;
  json.object().member("content", chatText(event)).member("allowed_mentions", mentions);
  return json.endObject().text();
}

}  // namespace hooks
