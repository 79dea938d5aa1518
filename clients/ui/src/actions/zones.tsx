import { useMutation } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { path, post, remove } from "../api/client";
import type { Zone, ZoneName } from "../api/drover";
import { Failure } from "../components/states";
import { None } from "../components/values";
import { Steps } from "../components/Why";
import { combined } from "../model/changes";
import { docker } from "../model/commands";
import { accountChange, accountFields, type Choices } from "../model/providers";
import { defaultZone, nameState, recordsText, zoneChange, zoneFields } from "../model/zones";
import { action, type Action } from "./action";

const common = { permission: "admin", needsQuorum: true } as const;

function changeOf(values: Record<string, string>, zone?: Zone) {
  return combined(accountChange(values, zone), zoneChange(values, zone ?? defaultZone));
}

function specOf(values: Record<string, string>): object {
  return { Name: values.name?.trim(), ...changeOf(values).body };
}

// It waits for a click, because the provider would otherwise contact each half-typed server name.
function DryRun({ values }: { values: Record<string, string> }): ReactElement {
  const { mutate, data, error, isPending } = useMutation({
    networkMode: "always",
    mutationFn: () => post<ZoneName[]>("/drover/zones", { query: { "dry-run": 1 }, body: specOf(values) }),
  });
  return (
    <div
      className="plan"
      role="group"
      aria-label="Preview"
      ref={(group) => void ((data ?? error) && group?.scrollIntoView({ block: "nearest" }))}
    >
      <div>
        <button
          type="button"
          className="button"
          disabled={isPending}
          onClick={({ currentTarget }) => currentTarget.form?.reportValidity() && mutate()}
        >
          {isPending ? "Reading the zone…" : "Preview records"}
        </button>
      </div>
      {error && <Failure error={error} />}
      {data?.length === 0 && <None>The zone can be read. No route or label has a name in it yet.</None>}
      {data?.[0] && (
        <Steps
          steps={data.map((each) => ({
            tone: each.State === "pending" ? "ok" : nameState(each).tone,
            name: each.Name,
            text: each.Message || recordsText(each),
          }))}
        />
      )}
    </div>
  );
}

export function addZone(choices: Choices): Action {
  return action<string>({
    ...common,
    label: "Add zone",
    title: "Add a DNS zone",
    description: "The names of routes in this zone are published. Records of others are never changed.",
    fields: {
      name: { label: "Zone", placeholder: "example.com", isRequired: true, isHalf: true },
      ...accountFields(choices),
      ...zoneFields(defaultZone),
    },
    // The key discards a preview of other values.
    preview: (values) => <DryRun key={JSON.stringify(values)} values={values} />,
    command: (values) => docker("drover zone add", values.name?.trim() || "ZONE", changeOf(values).flags),
    run: (values) => post("/drover/zones", { body: specOf(values) }).then(() => undefined),
  });
}

export function updateZone(zone: Zone, choices: Choices): Action {
  return action<string>({
    ...common,
    label: "Update",
    title: `Update ${zone.Name}`,
    fields: { ...accountFields(choices, zone), ...zoneFields(zone) },
    command: (values) => docker("drover zone update", zone.Name, changeOf(values, zone).flags),
    run: (values) =>
      post(path`/drover/zones/${zone.Name}/update`, { body: changeOf(values, zone).body }).then(
        () => undefined,
      ),
  });
}

export function syncZone({ Name }: Zone): Action {
  return action({
    ...common,
    label: "Sync",
    title: `Sync ${Name}`,
    description: "The zone is read now, and the records of this cluster are corrected.",
    command: () => docker("drover zone sync", Name),
    run: () => post(path`/drover/zones/${Name}/sync`).then(() => undefined),
  });
}

export function removeZone({ Name }: Zone): Action {
  return action({
    ...common,
    label: "Remove",
    title: `Remove ${Name}`,
    description:
      "Its records no longer follow the cluster. They stay at the provider unless you delete them.",
    isDangerous: true,
    confirmation: Name,
    fields: { purge: { label: "Delete the records that this cluster has published", kind: "check" } },
    command: ({ purge }) => docker("drover zone rm", purge && "--purge", Name),
    run: ({ purge }) => remove(path`/drover/zones/${Name}`, { purge: purge && 1 }),
  });
}
