#include "workloads/apps/model/edited_lines.h"

#include <criterion/criterion.h>

#include "test/golden.h"

namespace {

const std::string uneditedFile = "services:\n  web:\n    image: app:1\n    ports: [80]\n";
const std::string hostLines = "    labels:\n      io.drover.lb.a.host: a.example\n";

apps::Source sourceWithFile(const std::string& text) {
  return {{{"compose.yaml", text}}, {"compose.yaml"}, {}, {}, {}};
}

apps::Source afterEdit(apps::Source source, const std::string& text) {
  const docker::Files before = std::exchange(source.files, {{"compose.yaml", text}});
  apps::recordEdit("shop", before, source);
  return source;
}

std::string undoneBy(const apps::Source& current, const std::string& text) {
  const std::string why = apps::whyEditIsUndone("shop", current, sourceWithFile(text));
  return why.empty() ? why : why.substr(0, why.find(';')).substr(why.find("files ") + 6);
}

}  // namespace

Test(edited_lines, a_file_needs_the_added_lines_but_may_change_others) {
  const apps::Source edited = afterEdit(sourceWithFile(uneditedFile), uneditedFile + hostLines);
  cr_expect_eq(undoneBy(edited, uneditedFile + "    labels:\n      a: b\n"),
               "lack line 6 of the stored compose.yaml");
  cr_expect_eq(undoneBy(edited, "services:\r\n  web:\r\n    image: app:2\r\n" + hostLines), "");
  cr_expect_eq(undoneBy(edited, uneditedFile + hostLines + "  db:\n    labels:\n      a: b\n"), "");
}

Test(edited_lines, a_removed_line_stays_removed_across_later_edits) {
  const std::string closed = "services:\n  web:\n    image: app:1\n";
  const apps::Source edited =
      afterEdit(afterEdit(sourceWithFile(uneditedFile), closed), closed + hostLines);
  const apps::Source stored = apps::decodeContent(apps::encode(apps::Content{edited, {}}))->source;
  cr_expect_eq(undoneBy(stored, uneditedFile + hostLines), "restore line 4 of compose.yaml");
}

Test(edited_lines, a_byte_order_mark_does_not_count) {
  const std::string closed = "services:\n  web:\n    image: app:1\n";
  const apps::Source edited = afterEdit(sourceWithFile(uneditedFile), closed);
  cr_expect_eq(undoneBy(edited, "\xEF\xBB\xBF" + uneditedFile), "restore line 4 of compose.yaml");
}

Test(edited_lines, an_edit_that_was_taken_back_leaves_nothing) {
  const apps::Source edited = afterEdit(sourceWithFile(uneditedFile), uneditedFile + hostLines);
  cr_expect(afterEdit(edited, uneditedFile).uneditedLines.empty());
}

Test(edited_lines, mounted_files_do_not_count) {
  apps::Source source = sourceWithFile(uneditedFile + "    volumes: [./conf:/conf]\n");
  source.files["conf/app.yml"] = "debug: true\n";
  apps::recordEdit("shop", {{"conf/app.yml", ""}}, source);
  cr_expect(source.uneditedLines.empty());
}

Test(edited_lines, the_same_line_of_another_service_is_no_substitute) {
  const std::string other = "  db:\n    image: db\n";
  const apps::Source edited = afterEdit(sourceWithFile(uneditedFile), uneditedFile + hostLines);
  cr_expect(undoneBy(edited, uneditedFile + other + hostLines).starts_with("lack line"));
  cr_expect_eq(
      undoneBy(edited, "services:\n web: # site\n  labels:\n   io.drover.lb.a.host: a.example"),
      "");
}

Test(edited_lines, a_stored_edit_still_protects_its_lines) {
  const std::string file = "object_edited_revision.json";
  const apps::Source edited = afterEdit(sourceWithFile(uneditedFile), uneditedFile + hostLines);
  test::expectGolden(file, apps::encode(apps::Content{edited, {}}));
  const apps::Source stored = apps::decodeContent(test::golden(file)).value().source;
  cr_expect_eq(undoneBy(stored, uneditedFile + "    labels:\n      a: b\n"),
               "lack line 6 of the stored compose.yaml");
}
