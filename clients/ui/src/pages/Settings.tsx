import type { ReactElement, ReactNode } from "react";
import type { Action } from "../actions/action";
import { createPoolWebhook } from "../actions/pools";
import { removal } from "../actions/removal";
import { createWebhook } from "../actions/services";
import { addBackupTarget, addNotification, createSyncWebhook, testNotifications } from "../actions/settings";
import type { BackupTarget, JoinToken, NotificationTarget, Webhook } from "../api/drover";
import type { Permission } from "../api/types";
import { hasNodes, may } from "../api/identity";
import { useIsClustered, usePools, useRead, useServices } from "../api/queries";
import { useStore } from "../api/store";
import { singleKeys, theme } from "../app/preferences";
import { ActionButton, ActionMenu, Check, Choice } from "../components/buttons";
import type { Column } from "../components/columns";
import { DataTable } from "../components/DataTable";
import { Body, Page, Section } from "../components/Page";
import { Loaded } from "../components/states";
import { Status } from "../components/Status";
import { Facts, None, Time } from "../components/values";
import { docker } from "../model/commands";
import { sentence, shortId } from "../model/format";
import { targetState } from "../model/states";
import { AccountSettings } from "./access/AccountSettings";
import { SharedSettings } from "./ClusterSettings";
import { useStackRecords } from "./stacks/useStacks";

interface ObjectsProps<Row> {
  title: string;
  route: string;
  /** For the list, and for a removal. */
  permissions: [Permission, Permission];
  /** Selects the rows that only admins can remove. */
  isProtected?: (row: Row) => boolean;
  /** Removes one, after "docker". */
  removeCommand: string;
  /** What a removal causes. */
  consequence?: string;
  idOf: (row: Row) => string;
  columns: Column<Row>[];
  empty: string;
  actions: Action[];
  rowAction?: (id: string) => Action;
}

function Objects<Row>({
  title,
  route,
  permissions: [toRead, toRemove],
  isProtected,
  removeCommand,
  consequence,
  idOf,
  columns,
  empty,
  actions,
  rowAction,
}: ObjectsProps<Row>): ReactNode {
  const query = useRead<Row[]>("settings", route, { enabled: may(toRead) });
  if (!may(toRead)) return null;
  const menu = (row: Row, id: string): ReactNode => (
    <ActionMenu
      label={`Actions for ${id}`}
      actions={[
        rowAction?.(id),
        removal({
          name: id,
          description: consequence,
          permission: isProtected?.(row) ? "admin" : toRemove,
          route: `${route}/${encodeURIComponent(id)}`,
          command: docker(removeCommand, id),
        }),
      ]}
    />
  );
  return (
    <Section
      title={title}
      controls={actions.map((action) => (
        <ActionButton key={action.label} action={action} />
      ))}
    >
      <Loaded query={query}>
        {(rows) => (
          <DataTable
            label={title}
            rows={rows}
            idOf={idOf}
            empty={<None>{empty}</None>}
            columns={[...columns, { title: "", width: 40, render: (row) => menu(row, idOf(row)) }]}
          />
        )}
      </Loaded>
    </Section>
  );
}

function ClusterSettings(): ReactElement {
  const services = (useServices().data ?? []).map((each) => each.Spec.Name).sort();
  const pools = (usePools().data ?? []).map((each) => each.Name).sort();
  const gitStacks = (useStackRecords().data ?? []).flatMap((each) => (each.Git ? each.Name : []));
  return (
    <>
      <Objects<NotificationTarget>
        title="Notifications"
        route="/drover/notifications"
        permissions={["admin", "admin"]}
        removeCommand="drover notify rm"
        idOf={(row) => row.Name}
        actions={[testNotifications(), addNotification]}
        rowAction={testNotifications}
        empty="There is no target. Alerts reach only the hooks in each node's settings."
        columns={[
          { title: "Name", width: 140, grow: 1, value: (row) => row.Name },
          {
            title: "URL",
            width: 200,
            grow: 2,
            value: (row) => (row.To ? `${row.URL} to ${row.To.join(", ")}` : row.URL),
          },
          { title: "Format", width: 110, value: (row) => row.Format },
          { title: "Events", width: 180, grow: 1, value: (row) => row.Events.join(", ") },
          { title: "State", width: 180, grow: 1, render: (row) => <Status state={targetState(row)} /> },
        ]}
      />
      <Objects<BackupTarget>
        title="Backup targets"
        route="/drover/backup/targets"
        permissions={["admin", "admin"]}
        removeCommand="drover backup target rm"
        consequence="The volumes that use this target are no longer backed up. The backups that it holds are not deleted."
        idOf={(row) => row.Name}
        actions={[addBackupTarget]}
        empty="There is no target, so nothing is backed up outside the cluster."
        columns={[
          { title: "Name", width: 140, grow: 1, value: (row) => row.Name },
          { title: "URL", width: 200, grow: 3, value: (row) => row.URL },
          { title: "Access", width: 110, value: (row) => (row.ReadOnly ? "Read-only" : "Read and write") },
        ]}
      />
      <Objects<Webhook>
        title="Webhooks"
        route="/drover/webhooks"
        permissions={["operate", "manage"]}
        isProtected={(row) => !!row.Pool}
        removeCommand="drover webhook rm"
        idOf={(row) => row.ID}
        actions={[
          ...(pools.length > 0 ? [createPoolWebhook(pools)] : []),
          ...(gitStacks.length > 0 ? [createSyncWebhook(gitStacks)] : []),
          ...(services.length > 0 ? [createWebhook(services)] : []),
        ]}
        empty="There are no webhooks."
        columns={[
          { title: "Target", width: 140, grow: 1, value: (row) => row.Pool || row.Stack || row.Service },
          { title: "Action", width: 110, grow: 1, value: (row) => sentence(row.Action) },
          { title: "ID", width: 130, render: (row) => <code>{shortId(row.ID)}</code> },
        ]}
      />
      <Objects<JoinToken>
        title="Join tokens"
        route="/drover/join-tokens"
        permissions={["admin", "admin"]}
        removeCommand="drover node token rm"
        idOf={(row) => row.ID}
        actions={[]}
        empty="There are no limited join tokens. “Add node” creates one."
        columns={[
          { title: "ID", width: 140, grow: 1, render: (row) => <code>{shortId(row.ID)}</code> },
          { title: "Expires", width: 140, grow: 1, render: (row) => <Time value={row.Expires} /> },
          { title: "Uses left", width: 100, isNumeric: true, value: (row) => row.UsesLeft },
        ]}
      />
    </>
  );
}

export default function Settings(): ReactElement {
  const isClustered = useIsClustered();
  return (
    <Page title="Settings">
      <Body>
        {isClustered && <ClusterSettings />}
        {isClustered && may("admin") && <SharedSettings />}
        {(isClustered || !hasNodes()) && <AccountSettings />}
        <Section title="This browser">
          <Facts
            rows={[
              [
                "Theme",
                <Choice
                  label="Theme"
                  options={["System", "Light", "Dark"]}
                  value={sentence(useStore(theme))}
                  onChange={(value) => theme.set(value.toLowerCase())}
                />,
              ],
              [
                "Keyboard",
                <Check
                  label="Single-key shortcuts"
                  isOn={useStore(singleKeys) === "on"}
                  onChange={(isOn) => singleKeys.set(isOn ? "on" : "off")}
                />,
              ],
            ]}
          />
        </Section>
      </Body>
    </Page>
  );
}
