// Finds the paths of uploaded files among a stack's, because a browser sends only their names.

import type { Texts } from "../api/types";
import { overrideNames } from "./stackSettings";

export const example = `services:
  web:
    image: nginx:alpine
    ports:
      - 8080:80
`;

export interface Upload {
  name: string;
  text: string;
  /** The user has to choose if there are several. */
  paths: string[];
  /** The file is at the top level meanwhile. */
  isStored?: boolean;
}

/** Returns the name under which Compose reads an uploaded file of a new stack. */
function usualName(name: string, uploads: Texts, files: Texts): string {
  if (overrideNames.includes(name)) return "compose.override.yaml";
  // A file that the present one includes keeps its name.
  const candidates = Object.keys(uploads).filter(
    (each) =>
      !overrideNames.includes(each) &&
      /\.ya?ml$/.test(each) &&
      !files["compose.yaml"]?.includes(each) &&
      (files["compose.yaml"] === example || !/compose\.[^.]+\.ya?ml$/.test(each)),
  );
  const main =
    Object.keys(uploads).find((each) => /^(docker-)?compose\.ya?ml$/.test(each)) ??
    candidates.find((each) => /^(services|include):/m.test(uploads[each] ?? ""));
  return name === main ? "compose.yaml" : name;
}

/** Returns the paths with this name that the Compose files use. */
function mentionedPaths(name: string, sets: Texts[]): string[] {
  const words = sets
    .flatMap((files) => Object.entries(files))
    .filter(([each]) => /\.ya?ml$/.test(each))
    .flatMap(([, text]) =>
      text
        .replace(/^\s*#.*/gm, "")
        .replace(/(\w+:\/\/|(?<![\w./-])localhost[:/]|:\d+\/)\S*/g, "")
        .replace(/\$(PWD|\{PWD\})\//g, "./")
        .split(/[\s:"',[\]{}]+/),
    )
    .map((word) => word.replace(/^\.\//, ""));
  return [
    ...new Set(words.filter((word) => word === name || (/^\.?\w/.test(word) && word.endsWith(`/${name}`)))),
  ];
}

/** Returns the relative sources of mounts, except those of which a file is known. */
function mountedDirectories(sets: Texts[]): string[] {
  const entries = sets.flatMap((files) => Object.entries(files));
  const sources = entries
    .filter(([name]) => /\.ya?ml$/.test(name))
    .flatMap(([, text]) => [
      ...text
        .replace(/^\s*#.*/gm, "")
        .matchAll(/(source:\s*["']?)?(?<![\w./])(?:\.|\$PWD|\$\{PWD\})\/([\w./-]+)(:\/)?/g),
    ])
    .flatMap(([, key, path = "", target]) => (key || target ? path.replace(/\/$/, "") : []));
  const isFile = (path: string) => entries.some(([name]) => `/${path}`.endsWith(`/${name}`));
  return [...new Set(sources)].filter((path) => !isFile(path));
}

const composeInput = /^\.env$|compose\./;

/** `uploads` has the texts by name. Unless `keepsNames` is set, Compose files get their usual names. */
export function locateUploads(files: Texts, uploads: Texts, keepsNames: boolean): Upload[] {
  return Object.entries(uploads).map(([name, text]) => {
    const mentioned = mentionedPaths(name, [files, uploads]);
    // A Compose file does not include itself.
    const own = /^(services|include):/m.test(text) ? mentionedPaths(name, [{ [name]: text }]) : [];
    const inner = mentioned.filter((path) => path !== name && !own.includes(path));
    const top = keepsNames ? name : usualName(name, uploads, files);
    const isReadByCompose = composeInput.test(top);
    // A converted project keeps the directories on its node.
    if (mentioned.length === 0 && !isReadByCompose && !keepsNames)
      return {
        name,
        text,
        paths: [...mountedDirectories([files, uploads]).map((each) => `${each}/${name}`), top],
      };
    const isAtTop = inner.length === 0 || mentioned.includes(name) || isReadByCompose;
    return { name, text, paths: isAtTop ? [top, ...inner] : inner };
  });
}

/** Returns the files at the top level that may belong elsewhere, as when they came before the Compose file. */
export function misplacedFiles(files: Texts): Upload[] {
  return Object.entries(files)
    .filter(
      ([name]) =>
        !name.includes("/") && !composeInput.test(name) && !mentionedPaths(name, [files]).includes(name),
    )
    .flatMap(([name, text]) => {
      const paths =
        locateUploads(files, { [name]: text }, false)[0]?.paths.filter(
          (each) => each.includes("/") && !(each in files),
        ) ?? [];
      return paths.length > 0 ? { name, text, paths: [...paths, name], isStored: true } : [];
    });
}
