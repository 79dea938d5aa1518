// The URL holds the page, the open object, filters, tabs and time ranges.

import { navigate, usePathname, useSearch } from "wouter/use-browser-location";

export const base = "/drover/ui";

export function linkTo(page: string, id: string, tab?: string): string {
  return `/${page}/${encodeURIComponent(id)}${tab ? `?tab=${tab}` : ""}`;
}

export function goTo(link: string): void {
  navigate(base + link);
}

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

/** Returns the page and the ID of its object, which may both be empty. */
export function useSegments(): [string, string] {
  const [page = "", id = ""] = usePathname()
    .slice(base.length + 1)
    .split("/")
    .map(decoded);
  return [page, id];
}

/** An empty value removes a parameter. */
export function setParameters(values: Record<string, string>, options = { replace: true }): void {
  const search = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(values)) {
    if (value) search.set(name, value);
    else search.delete(name);
  }
  navigate(location.pathname + (search.size > 0 ? `?${search.toString()}` : ""), options);
}

export function useParameter(name: string, initial = ""): [string, (value: string) => void] {
  const value = new URLSearchParams(useSearch()).get(name) ?? initial;
  return [value, (next) => setParameters({ [name]: next === initial ? "" : next })];
}

/** Shows an object of the current list in the side panel. */
export function openPanel(id: string): void {
  setParameters({ open: id }, { replace: false });
}
