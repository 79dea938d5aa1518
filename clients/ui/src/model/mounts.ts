// Mounts in the notation of `docker run -v`: SOURCE:TARGET[:OPTIONS].

export interface MountLine {
  source: string;
  target: string;
  options: string[];
}

/** A colon within ${NAME:-default} separates nothing. */
export function splitMount(line: string): MountLine {
  const [source = "", target = "", options = ""] = line.split(/:(?![^${}]*\})/);
  return { source, target, options: options.split(",").filter(Boolean) };
}

export function joinMount({ source, target, options }: MountLine): string {
  return [source, target, ...(options.length > 0 ? [options.join(",")] : [])].join(":");
}

export function isDirectory(source: string): boolean {
  return /^[/.~$]/.test(source);
}

/** Returns the rows of a form that are not empty. Throws if one is not valid. */
export function mountLines(text: string): string[] {
  const mounts = text
    .split("\n")
    .map(splitMount)
    .map((each) => ({ ...each, source: each.source.trim(), target: each.target.trim() }))
    .filter((each) => each.source || each.target);
  for (const [index, { source, target, options }] of mounts.entries()) {
    if (!isDirectory(source) && !/^[a-z0-9][\w.-]*$/i.test(source))
      throw new Error(`The mount of “${source}” needs the name of a volume, or a path on the host.`);
    if (options.some((each) => each.startsWith("/")))
      throw new Error(`The mount of “${source}” has two paths. Enter the name and the path without a colon.`);
    if (!/^[/$]/.test(target))
      throw new Error(`The mount of “${source}” needs an absolute path, such as /data.`);
    if (mounts.findIndex((each) => each.target === target) < index)
      throw new Error(`The mount at “${target}” is listed twice.`);
  }
  return mounts.map(joinMount);
}

/** A mount of a service or a container. */
export interface ApiMount {
  Type: string;
  Source?: string;
  Target?: string;
  ReadOnly?: boolean;
}

/** Returns nothing for a mount without a source, which forms neither show nor change. */
export function lineOfMount({ Type, Source, Target = "", ReadOnly }: ApiMount): string | undefined {
  if (!Source || !["volume", "bind"].includes(Type)) return undefined;
  return joinMount({ source: Source, target: Target, options: ReadOnly ? ["ro"] : [] });
}

export function mountOfLine(line: string): ApiMount {
  const { source, target, options } = splitMount(line);
  const Type = isDirectory(source) ? "bind" : "volume";
  return { Type, Source: source, Target: target, ReadOnly: options.includes("ro") };
}

export function mountOption(line: string): string {
  const { Type, Source, Target, ReadOnly } = mountOfLine(line);
  return `type=${Type},src=${Source},dst=${Target}${ReadOnly ? ",readonly" : ""}`;
}

/** Returns the removed mount of which this line is an edit: the one with its target, or else its source. */
export function predecessorOf<T>(
  line: string,
  removed: T[],
  lineOf: (mount: T) => string | undefined,
): T | undefined {
  const sharing = (part: "source" | "target") =>
    removed.find((each) => splitMount(lineOf(each) ?? "")[part] === splitMount(line)[part]);
  return sharing("target") ?? sharing("source");
}

/** An edited mount keeps the options that its row does not show, unless it gets another source. */
export function editedMount(line: string, removed: ApiMount[]): ApiMount {
  const mount = mountOfLine(line);
  const old = predecessorOf(line, removed, lineOfMount);
  return old?.Source === mount.Source ? { ...old, ...mount } : mount;
}

/** `mounts` has the lines as its keys. */
export function writableMounts(mounts: object): MountLine[] {
  return Object.keys(mounts)
    .map(splitMount)
    .filter(({ options }) => !options.includes("ro"));
}

export function isAnonymous({ Type, Name = "" }: { Type: string; Name?: string }): boolean {
  return Type === "volume" && /^[0-9a-f]{64}$/.test(Name);
}

/** A stack's file can give an anonymous volume a key. Returns its mounts with the name that the service has for it. */
export function withAnonymousNames(written: object, deployed: object = {}): Record<string, string> {
  const anonymous = writableMounts(deployed).filter(({ source }) =>
    isAnonymous({ Type: "volume", Name: source }),
  );
  const lines = Object.keys(written).map((line) => {
    const same = anonymous.find(({ target }) => target === splitMount(line).target);
    return [same ? joinMount(same) : line, "on"] as const;
  });
  return Object.fromEntries(lines);
}

/** A variable usually holds such a path. */
export function isHostDirectory({ source }: MountLine): boolean {
  return /^[/~$]/.test(source) && !/\.sock$|^\/etc\/(localtime|timezone)$/.test(source);
}

/** A workload's storage labels cover its named volumes, which include a stack's relative directories. */
export function isCoveredVolume({ source }: MountLine): boolean {
  return !/^[/~$]/.test(source) && !isAnonymous({ Type: "volume", Name: source });
}
