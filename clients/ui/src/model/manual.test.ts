import { expect, test } from "vitest";
import { anchorOf, resolveLink, splitPage } from "./manual";

test("a link is resolved against its page", () => {
  expect(resolveLink("guides/tls", "../operations/backup.md#a-b")).toEqual({
    page: "operations/backup",
    section: "a-b",
  });
  expect(resolveLink("guides/tls", "#limits")).toEqual({ page: "guides/tls", section: "limits" });
  expect(resolveLink("README", "../CHANGELOG.md").page).toBe("/CHANGELOG");
});

test("an anchor keeps underscores and drops punctuation", () => {
  expect(anchorOf("Let's Encrypt, with `web_url`")).toBe("lets-encrypt-with-web_url");
});

test("a page's comments are dropped", () => {
  expect(splitPage("# A `b`\n<!-- one\ntwo -->\ntext")).toEqual({ title: "A b", body: "text" });
});
