// Replaces whole values of a Compose file, and adds to or removes from its lists. Other lines stay byte for byte.

import { isMap, isSeq, parseDocument, stringify, type Node } from "yaml";
import * as at from "./compose";

// Compose reads 0440 as an octal number, as YAML 1.1 does.
const options = { version: "1.1", merge: true } as const;

function parse(text: string) {
  const document = parseDocument(text, { ...options, stringKeys: true });
  if (document.errors[0]) throw new Error(`The Compose file is not valid: ${document.errors[0].message}`);
  return document;
}

export function readValue(text: string, path: string[]): unknown {
  return at.valueAt(parse(text).toJS(at.aliases), path);
}

/** Returns a copy of the tree. Undefined removes the key, and with it the mappings that become empty. */
function withValue(tree: unknown, [key, ...rest]: string[], value: unknown): unknown {
  if (key === undefined) return value;
  const entries = Object.entries({
    ...(tree as object),
    [key]: withValue(at.valueAt(tree, [key]), rest, value),
  });
  const kept = entries.filter((entry) => entry[1] !== undefined);
  return kept.length > 0 ? Object.fromEntries(kept) : undefined;
}

function render(value: unknown, indent: string): string {
  const style = { ...options, nullStr: "", lineWidth: 0, aliasDuplicateObjects: false };
  return stringify(value, null, style).replace(/^(?=.)/gm, indent);
}

function canonical(tree: unknown): string {
  return JSON.stringify(tree, (_, value: unknown) =>
    typeof value === "object" && value && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );
}

/** Rewrites the innermost entry on the path that is no block mapping, or that the change removes. */
function rewritten(text: string, path: string[], wanted: unknown): string {
  let parent: Node | null = parse(text).contents;
  for (const [depth, key] of path.entries()) {
    if (!isMap(parent) || parent.flow) break;
    const pair = at.pairOf(parent, key);
    const value = at.valueAt(wanted, path.slice(0, depth + 1));
    const inner = pair?.value as Node | null | undefined;
    if (depth < path.length - 1 && value !== undefined && isMap(inner) && !inner.flow) {
      parent = inner;
      continue;
    }
    // A whole service would lose its comments, and the spelling of its values.
    if (path[0] === "services" && depth < 2) break;
    const end = at.lineEnd(text, at.endOfPair(pair ?? parent.items.at(-1)));
    const start = pair ? at.lineStart(text, at.startOf(pair.key)) : end;
    const indent = at.indentAt(text, at.startOf(parent.items[0]?.key));
    return at.splice(text, start, end, value === undefined ? "" : render({ [key]: value }, indent));
  }
  throw new Error(at.unsupported);
}

/** Throws unless the result differs from the file in exactly this value, which an anchor can prevent. */
function checked(
  original: string,
  path: string[],
  value: unknown,
  edit: (text: string, wanted: unknown) => string,
): string {
  const text = original.replaceAll("\r\n", "\n").replace(/\n?$/, "\n");
  const before: unknown = parse(text).toJS(at.aliases);
  if (canonical(at.valueAt(before, path)) === canonical(value)) return original;
  const wanted = withValue(before, path, value);
  const edited = edit(text, wanted);
  if (canonical(parse(edited).toJS(at.aliases)) !== canonical(wanted)) throw new Error(at.unsupported);
  // YAML 1.1 reads the path "." as a number.
  const hasLostPath = edited.includes(".nan") && !text.includes(".nan");
  if (hasLostPath || at.tagsIn(edited) < at.tagsIn(text)) throw new Error(at.unsupported);
  return original.includes("\r\n") ? edited.replaceAll("\n", "\r\n") : edited;
}

/** Undefined removes the key. */
export function setValue(original: string, path: string[], value: unknown): string {
  return checked(original, path, value, (text, wanted) => rewritten(text, path, wanted));
}

/** Removes the items that `isRemoved` selects, and appends others. */
export function changeList(
  original: string,
  path: string[],
  isRemoved: (item: unknown) => boolean,
  added: unknown[],
): string {
  const items = (readValue(original, path) ?? []) as unknown[];
  if (!Array.isArray(items)) throw new Error(at.unsupported);
  if (added.length === 0 && !items.some(isRemoved)) return original;
  const result = [...items.filter((each) => !isRemoved(each)), ...added];
  return checked(original, path, result.length > 0 ? result : undefined, (given, wanted) => {
    const list = parse(given).getIn(path, true);
    if (!isSeq(list) || list.flow || result.length === 0) return rewritten(given, path, wanted);
    const end = at.lineEnd(given, at.endOf(list));
    const indent = at.indentAt(given, at.startOf(list));
    let text = added.length > 0 ? at.splice(given, end, end, render(added, indent)) : given;
    for (const [index, node] of [...list.items.entries()].reverse()) {
      if (!isRemoved(items[index])) continue;
      text = at.splice(text, at.lineStart(given, at.startOf(node)), at.lineEnd(given, at.endOf(node)));
    }
    return text;
  });
}

/** Replaces the first item that `isOld` selects, in its place and with its comment, or appends one. */
export function replaceItem(
  original: string,
  path: string[],
  isOld: (item: unknown) => boolean,
  item: unknown,
): string {
  const items = (readValue(original, path) ?? []) as unknown[];
  const index = Array.isArray(items) ? items.findIndex(isOld) : -1;
  const listOf = (text: string) => parse(text).getIn(path, true);
  const list = listOf(original);
  if (index < 0 || !isSeq(list) || typeof items[index] !== "string" || typeof item !== "string")
    return changeList(original, path, isOld, [item]);
  return checked(original, path, items.with(index, item), (text) => {
    const node = (listOf(text) as typeof list).items[index];
    const written = list.flow ? JSON.stringify(item) : render(item, "").trimEnd();
    return at.splice(text, at.startOf(node), at.endOf(node), written);
  });
}
