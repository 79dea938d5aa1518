#include "proxy/balance_page.h"

#include "base/json.h"

namespace proxy {
namespace {

constexpr std::string_view top = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta http-equiv="refresh" content="5">
<title>Balancing</title>
<style>
:root { color-scheme: light dark; }
body { font: 15px/1.5 system-ui, sans-serif; margin: 2em auto; max-width: 70em; padding: 0 1em; }
table { border-collapse: collapse; width: 100%; }
th, td { border-bottom: 1px solid #8884; padding: .5em .8em .5em 0; text-align: left; vertical-align: top; }
code { overflow-wrap: anywhere; }
ul { list-style: none; margin: 0; padding: 0; }
.bad { color: #d33; }
.dim { opacity: .6; }
</style>
)";

std::string escaped(std::string_view text) {
  std::string html;
  for (char each : text) {
    switch (each) {
      case '&':
        html += "&amp;";
        break;
      case '<':
        html += "&lt;";
        break;
      case '>':
        html += "&gt;";
        break;
      case '"':
        html += "&quot;";
        break;
      default:
        html += each;
    }
  }
  return html;
}

std::string list(const std::string& items) {
  return items.empty() ? "" : "<ul>" + items + "</ul>";
}

std::string serversOf(const rapidjson::Value& route) {
  std::string items;
  for (const rapidjson::Value& server : route["Servers"].GetArray()) {
    std::string_view name = base::text(server, "Name");
    items += "<li>" + escaped(name.empty() ? base::text(server, "Id").substr(0, 12) : name);
    uint64_t weight = base::number(server, "Weight");
    if (weight != 1) items += " <span class=dim>weight " + std::to_string(weight) + "</span>";
    if (base::isTrue(server, "Stopping")) items += " <span class=dim>stopping</span>";
    if (base::text(server, "State") == "unreachable")
      items += " <span class=bad>unreachable</span>";
  }
  std::string_view problem = base::text(route, "Problem");
  if (!problem.empty()) return "<span class=bad>" + escaped(problem) + "</span>";
  const std::string_view reason = base::text(route, "Reason");
  if (!reason.empty()) return list(items) + "<span class=bad>" + escaped(reason) + "</span>";
  return items.empty() ? "<span class=bad>no backend is ready</span>" : list(items);
}

std::string rowOf(const rapidjson::Value& route) {
  std::string entries;
  for (const std::string& each : base::texts(route, "Entries")) entries += "<li>" + escaped(each);
  return "<tr><td>" + escaped(base::text(route, "Name")) + "<td><code>" +
         escaped(base::text(route, "Rule")) + "</code><td>" + list(entries) + "<td>" +
         serversOf(route) + "\n";
}

}  // namespace

std::string balancePage(std::string_view text, std::string_view node) {
  const rapidjson::Document report = base::parseJson(text);
  std::string html(top), rows, problems;
  for (const rapidjson::Value& route : report["Routes"].GetArray()) rows += rowOf(route);
  for (const std::string& each : base::texts(report, "Problems"))
    problems += "<li class=bad>" + escaped(each) + "\n";
  html += "<h1>Load balancer on " + escaped(node) + "</h1>\n" + list(problems);
  if (rows.empty()) return html + "<p>No routes are defined.\n";
  return html + "<table>\n<tr><th>Route<th>Rule<th>Entrypoints<th>Containers\n" + rows +
         "</table>\n";
}

}  // namespace proxy
