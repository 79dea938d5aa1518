// Variables in the format of a .env file.

import type { Texts } from "../api/types";

const escapes: Texts = { n: "\n", r: "\r", t: "\t", '"': '"', "\\": "\\", $: "$" };
const variable = /\$\{(\w+)(?::?[-?][^${}]*)?\}/g;
const escapeOrVariable = new RegExp(`\\\\(.)|${variable.source}`, "g");

/** Where `expands` allows it, ${NAME} becomes the value of an earlier line, if there is one. */
export function parseEnv(
  given: string,
  expands: (name: string, used: string) => boolean = () => false,
): Texts {
  const text = `${given.replace(/^\uFEFF/, "").replaceAll("\r\n", "\n")}\n`;
  const line =
    /[ \t]*(?:(?:export[ \t]+)?([^\s=#]+)[ \t]*=(?:[ \t]*"((?:[^"\\]|\\[^])*)"|[ \t]*'([^']*)'|(?![ \t]*["'])(.*))[ \t]*)?(?:#.*)?\n/y;
  const entries: [string, string][] = [];
  while (line.lastIndex < text.length) {
    const start = line.lastIndex;
    const match = line.exec(text);
    if (!match) {
      const number = text.slice(0, start).split("\n").length;
      throw new Error(
        `Line ${number} of the variables is not NAME=VALUE, or has a quote that is not closed.`,
      );
    }
    const [, name, double, single, plain] = match;
    if (name === undefined) continue;
    const earlier = (whole: string, used: string) => {
      const known = expands(name, used) ? entries.findLast(([each]) => each === used)?.[1] : undefined;
      // With a colon, an empty value counts as none.
      return known === undefined || (known === "" && whole.startsWith(`\${${used}:`)) ? whole : known;
    };
    const value =
      double?.replace(escapeOrVariable, (whole, letter: string | undefined, used: string) =>
        letter === undefined ? earlier(whole, used) : (escapes[letter] ?? whole),
      ) ??
      single ??
      plain?.replace(/\s#.*/, "").trim().replace(variable, earlier);
    entries.push([name, value ?? ""]);
  }
  return Object.fromEntries(entries);
}

function refersTo(value: string | undefined, name: string): boolean {
  return [...(value ?? "").matchAll(/\$\{?(\w+)/g)].some(([, used]) => used === name);
}

/** Reads a form's text. A reference that a variable has `before` stays, because it may mean a stack's variable. */
export function editedEnv(text: string, before: Texts): Texts {
  const after = parseEnv(text, (name, used) => !refersTo(before[name], used));
  for (const [name, value] of Object.entries(after)) {
    const reference = `\${${name}}`;
    const user = Object.keys(after).find((each) => each !== name && refersTo(after[each], name));
    if (user && refersTo(before[name], name) && !refersTo(value, name))
      throw new Error(
        `${user} would keep the old value, because its ${reference} means the stack's variable. Change ${name} under Files instead, in the variables or in .env.`,
      );
  }
  return after;
}

/** Returns the variables that get a `$$`, which a form keeps and Compose would read as one `$`. */
export function withDoubledDollar(text: string, before: Texts): string[] {
  const lines = text.matchAll(/^[ \t]*(?:export[ \t]+)?([^\s=#]+)[ \t]*=(?![ \t]*').*\$\$/gm);
  return [...lines].map(([, name = ""]) => name).filter((name) => !before[name]?.includes("$$"));
}

/** Returns text from which parseEnv() reads the same. */
export function formatEnv(variables: Texts): string {
  const quoted = (value: string) =>
    `"${value.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n").replaceAll("\r", "\\r")}"`;
  return Object.entries(variables)
    .map(([name, value]) => `${name}=${/^["'\s]|\s$|\s#|[\n\r]/.test(value) ? quoted(value) : value}`)
    .join("\n");
}

export function envItems(text: string): string[] {
  return Object.entries(parseEnv(text, () => true)).map(([name, value]) => `${name}=${value}`);
}

/** Returns the variables that the files use without a default, or `passed` names, and that their .env does not set. */
export function neededVariables(files: Texts, passed: string[] = []): string[] {
  const set = [...(files[".env"] ?? "").matchAll(/^\s*(?:export\s+)?(\w+)\s*=/gm)].map((match) => match[1]);
  const used = Object.entries(files)
    .filter(([name]) => /\.ya?ml$/.test(name))
    .flatMap(([, text]) => [
      ...text
        .replace(/(^|\s)#[^"'\n]*$|^\s*#.*/gm, "")
        .matchAll(/\$\$|\$([a-z_]\w*)|\$\{([a-z_]\w*)(?:\}|:?\?)/gi),
    ])
    .flatMap((match) => match[1] ?? match[2] ?? []);
  return [...new Set([...used, ...passed])].filter((name) => name !== "PWD" && !set.includes(name));
}

/** Returns the variables that a plan's warnings or its error say have no value. */
export function unsetVariables(messages: string[]): string[] {
  const found = messages
    .join("\n")
    .matchAll(
      /The "(\w+)" variable is not set|required variable (\w+) is missing|variables are not set: ([\w, ]+)/g,
    );
  return [...new Set([...found].flatMap((match) => match[1] ?? match[2] ?? match[3]?.split(", ") ?? []))];
}

/** Returns whether a form should mask the value of this variable. */
export function looksSecret(name: string): boolean {
  return /pass|secret|token|key/i.test(name);
}
