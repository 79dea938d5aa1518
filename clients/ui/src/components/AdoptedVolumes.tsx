import type { ReactNode } from "react";
import type { StackFiles } from "../api/drover";
import { useContainers } from "../api/queries";
import type { Texts } from "../api/types";
import { keysOf, meansVolume } from "../model/stackSettings";
import { containerName } from "../model/states";
import { Warning } from "./states";

/** Returns the existing volumes that the edit adds to the files. */
function adopted(before: StackFiles, after: () => Texts): string[] {
  try {
    const edited = { ...before, Files: after() };
    return keysOf(edited, "volumes").filter(
      (key) => !keysOf(before, "volumes").includes(key) && meansVolume(edited, "", key, key),
    );
  } catch {
    return []; // the dialog shows the mistake
  }
}

/** A name that was meant to be new can be that of another application's volume. */
export function AdoptedVolumes({ before, after }: { before: StackFiles; after: () => Texts }): ReactNode {
  const containers = useContainers().data ?? [];
  return adopted(before, after).map((volume) => {
    const users = containers.filter(({ Mounts }) => Mounts?.some(({ Name }) => Name === volume));
    return (
      <Warning key={volume}>
        The volume {volume} exists already, so the service gets its data.{" "}
        {users.length > 0 &&
          `It is also mounted by ${users.map(containerName).join(", ")}, and two writers can damage it. `}
        For an empty volume, choose another name.
      </Warning>
    );
  });
}
