// The content of catalogs is untrusted.

import type { TemplateSummary } from "../api/drover";
import { compareText } from "./format";

export function templateId({ Catalog, Name }: { Catalog: string; Name: string }): string {
  return `${Catalog}/${Name}`;
}

export function titleOf({ Title, Name }: TemplateSummary): string {
  return Title || Name;
}

export function categoriesOf(templates: TemplateSummary[]): string[] {
  return [...new Set(templates.map((each) => each.Category))].filter(Boolean).sort(compareText);
}

/** Templates with all the words in their name come first. */
export function searchTemplates(
  templates: TemplateSummary[],
  search: string,
  category: string,
): TemplateSummary[] {
  const words = search.toLowerCase().split(/\s+/);
  const has = (...texts: string[]) => {
    const text = texts.join(" ").toLowerCase();
    return words.every((word) => text.includes(word));
  };
  const isNamed = (each: TemplateSummary) => Number(has(each.Name, each.Title));
  return templates
    .filter((each) => !category || each.Category === category)
    .filter((each) => has(templateId(each), each.Title, each.Description, each.Category))
    .sort((a, b) => isNamed(b) - isNamed(a) || compareText(titleOf(a), titleOf(b)));
}

export function isWebLink(address: string): boolean {
  return /^https?:\/\//i.test(address);
}

export function isInlineImage(address: string): boolean {
  return address.startsWith("data:image/");
}
