// The dialog that previews a rebalance, and then moves the containers that it has shown.

import { useQuery } from "@tanstack/react-query";
import { useState, type ReactElement } from "react";
import { get, post } from "../api/client";
import type { RebalancePlan, RebalanceResult } from "../api/drover";
import { queryClient } from "../api/queries";
import { Check } from "../components/buttons";
import { Obstacle } from "../components/Obstacle";
import { Loaded, Warning } from "../components/states";
import { Steps, type Step } from "../components/Why";
import { docker } from "../model/commands";
import { count } from "../model/format";
import { action } from "./action";

const route = "/drover/rebalance";

function planKey(isAll: boolean): unknown[] {
  return ["plan", route, isAll];
}

function Moves({ plan: { Planned, Skipped } }: { plan: RebalancePlan }): ReactElement {
  const unlabeled = Planned.filter((each) => !each.Labeled).map((each) => each.Id);
  // The confirmation does not carry over to a plan with other containers.
  const [confirmed, setConfirmed] = useState("");
  return (
    <>
      {Planned.length > 0 && (
        <Warning>A container that moves is recreated, and loses the files outside its volumes.</Warning>
      )}
      {unlabeled.length > 0 && (
        <Check
          label={`Recreate ${count(unlabeled.length, "container")} without the label`}
          isRequired
          isOn={confirmed === unlabeled.join()}
          onChange={(isOn) => setConfirmed(isOn ? unlabeled.join() : "")}
        />
      )}
      <Steps
        steps={[
          ...Planned.map(({ Name, From, To, Labeled }): Step => ({
            tone: Labeled ? "ok" : "warn",
            name: Name,
            text: `Moves from ${From} to ${To}${Labeled ? "" : ", without the label"}`,
          })),
          ...Skipped.map(({ Name, Reason }): Step => ({ tone: "off", name: Name, text: `Stays: ${Reason}` })),
        ]}
      />
    </>
  );
}

function Preview({ isAll }: { isAll: boolean }): ReactElement {
  const plan = useQuery({
    queryKey: planKey(isAll),
    queryFn: () => get<RebalancePlan>(route, { query: { all: isAll ? 1 : undefined } }),
    refetchOnWindowFocus: false,
    gcTime: 0,
  });
  const moves = plan.data?.Planned.length;
  return (
    <>
      <Loaded query={plan}>{(plan) => <Moves plan={plan} />}</Loaded>
      <Obstacle reason={moves ? undefined : plan.data ? "No container would move" : "Waiting for the plan"} />
    </>
  );
}

export const rebalance = action({
  label: "Rebalance",
  permission: "manage",
  title: "Rebalance the cluster",
  description: "Containers with the label io.drover.rebalance=true move until the load is even.",
  needsQuorum: true,
  fields: { all: { label: "Also move containers without the label", kind: "check" } },
  preview: ({ all }) => <Preview isAll={!!all} />,
  command: ({ all }) => docker("drover rebalance", all && "--all"),
  async run({ all }) {
    const shown = queryClient.getQueryData<RebalancePlan>(planKey(!!all))?.Planned ?? [];
    // Without its list, the request would select the containers by itself.
    if (shown.length === 0) throw new Error("The plan is missing. Open this dialog again.");
    const { Moved, Failed } = await post<RebalanceResult>(route, {
      query: { all: all ? 1 : undefined, containers: shown.map((each) => each.Id).join() },
    });
    const steps = [
      ...Moved.map(({ Name, To }): Step => ({ tone: "ok", name: Name, text: `Moved to ${To}` })),
      ...Failed.map(({ Name, Reason }): Step => ({ tone: "bad", name: Name, text: Reason })),
    ];
    return steps.length > 0 ? <Steps steps={steps} /> : <p>No container had to move.</p>;
  },
});
