import type { ReactNode } from "react";
import { Warning } from "./states";

/** Names the nodes that have not learned of a revocation yet. */
export function Unreachable({ nodes }: { nodes: string[] }): ReactNode {
  if (nodes.length === 0) return null;
  const subject = nodes.length === 1 ? "That node" : "Those nodes";
  return (
    <Warning>{`${nodes.join(", ")} could not be reached. ${subject} may allow the old access until the cluster is connected again.`}</Warning>
  );
}
