import { usePools } from "../../api/queries";
import type { ClusterNode } from "../../api/types";

/** Returns the name of the node's pool. Its labels are no proof, because an owner can edit them. */
export function usePoolOf(node: ClusterNode): string | undefined {
  return usePools().data?.find((pool) => pool.Instances.some((each) => each.NodeID === node.ID))?.Name;
}
