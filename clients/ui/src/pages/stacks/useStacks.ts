import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { useMemo } from "react";
import type { Stack as StackRecord } from "../../api/drover";
import { get } from "../../api/client";
import { useContainers, useIsClustered, useServices } from "../../api/queries";
import { stacksOf, type Stack } from "../../model/stacks";

export function useStackRecords(): UseQueryResult<StackRecord[]> {
  return useQuery({
    queryKey: ["stack"],
    queryFn: () => get<StackRecord[]>("/drover/stacks"),
    // The progress of a deployment has no events.
    refetchInterval: ({ state }) => (state.data?.some((each) => each.State === "deploying") ? 1000 : 10_000),
    enabled: useIsClustered() === true,
  });
}

export function useStacks(): Stack[] {
  const [services, containers, records] = [useServices().data, useContainers().data, useStackRecords().data];
  return useMemo(
    () => stacksOf(services ?? [], containers ?? [], records ?? []),
    [services, containers, records],
  );
}
