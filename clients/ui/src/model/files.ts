// The engine has no route that lists a directory, so a command in the container does it.

export interface FileEntry {
  name: string;
  kind: "directory" | "link" | "file";
  size: number;
  modified: number;
}

/** Each record ends with two slashes, which a name cannot contain. BusyBox and GNU both run it. */
export function listCommand(directory: string): string[] {
  const script = `cd -- "$1" && exec find . -mindepth 1 -maxdepth 1 -exec stat -c '%f %s %Y %n//' {} +`;
  return ["sh", "-c", script, "sh", directory];
}

export function parseListing(output: string): FileEntry[] {
  return [...output.matchAll(/([0-9a-f]+) (\d+) (-?\d+) \.\/([^/]+)\/\/\n/g)].map(
    ([, mode = "", size, time, name = ""]) => {
      const type = parseInt(mode, 16) & 0o170000;
      const kind = type === 0o040000 ? "directory" : type === 0o120000 ? "link" : "file";
      return { name, kind, size: Number(size), modified: Number(time) };
    },
  );
}

export function joinPath(directory: string, name: string): string {
  return `${directory.replace(/\/+$/, "")}/${name}`;
}
