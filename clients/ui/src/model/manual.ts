// The names of the manual's pages are their paths below docs, without ".md".

export interface ManualPlace {
  page: string;
  section: string;
}

export const manualIndex = "README";

/** Returns the place that a relative link on this page means. */
export function resolveLink(page: string, href: string): ManualPlace {
  const { pathname, hash } = new URL(href, `file:///docs/${page}.md`);
  return { page: pathname.replace(/^\/docs\/|\.md$/g, ""), section: hash.slice(1) };
}

/** Returns the anchor that GitHub gives a heading, which the manual's links use. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replaceAll(" ", "-");
}

/** Separates the title, and drops comments. */
export function splitPage(text: string): { title: string; body: string } {
  const [first = "", ...rest] = text.replace(/^<!--[^]*?-->\n/gm, "").split("\n");
  return { title: first.replace(/^# |`/g, ""), body: rest.join("\n") };
}
