// The first steps of an admin. Each one is done when the cluster has its result.

import type { ReactNode } from "react";
import { Link } from "wouter";
import type { Action } from "../actions/action";
import { newUser } from "../actions/access/users";
import { invite } from "../actions/access/members";
import { setUpCertificates, setUpWeb, valueOf } from "../actions/clusterSettings";
import { addNode } from "../actions/nodes";
import { addBackupTarget, addNotification } from "../actions/settings";
import type { User } from "../api/drover";
import { identity } from "../api/identity";
import * as queries from "../api/queries";
import { useStore } from "../api/store";
import { checklist } from "../app/preferences";
import { ActionButton } from "../components/buttons";
import { Section } from "../components/Page";
import { Shape } from "../components/Status";

interface Item {
  name: string;
  why: string;
  isDone: boolean;
  /** A string is the path of a page. */
  next: Action | string;
}

function useItems(): Item[] | undefined {
  const settings = queries.useClusterSettings().data;
  const targets = queries.useBackupTargets();
  const notified = queries.useNotificationTargets();
  const [nodes, services] = [queries.useClusterNodes(), queries.useServices().data];
  const { AccessControl, WebURL } = useStore(identity) ?? {};
  const users = queries.useRead<User[]>("settings", "/drover/access/users", {
    enabled: !!AccessControl,
  }).data;
  if (!settings || !targets || !notified || !nodes || !services) return undefined;
  return [
    {
      name: "Certificates",
      why: "Domains get trusted certificates from Let's Encrypt.",
      isDone: valueOf(settings, "acme_server") !== "",
      next: setUpCertificates(settings),
    },
    {
      name: "Backup target",
      why: "Data survives the loss of the cluster.",
      isDone: targets.length > 0,
      next: { ...addBackupTarget, label: "Add backup target", submitLabel: addBackupTarget.label },
    },
    {
      name: "Application",
      why: "Deploy a Compose file, with a domain and backups.",
      isDone: services.length > 0,
      next: "/stacks?new=Editor",
    },
    {
      name: "Notifications",
      why: "Alerts reach you by email or chat.",
      isDone: notified.length > 0,
      next: { ...addNotification, label: "Add notification target", submitLabel: addNotification.label },
    },
    {
      name: "Three servers",
      why: `Failover needs three, and the cluster has ${nodes.length}.`,
      isDone: nodes.length >= 3,
      next: addNode(),
    },
    {
      name: "A colleague",
      why: AccessControl ? "They sign in with a role of their own." : "First give yourself a sign-in.",
      isDone: (users?.length ?? 0) > 1,
      next: !WebURL ? setUpWeb(settings) : AccessControl ? invite : newUser(true),
    },
  ];
}

export default function Checklist(): ReactNode {
  const items = useItems();
  if (!items || items.every((each) => each.isDone)) return null;
  return (
    <Section
      title="Get started"
      controls={
        <>
          <Link href="/manual?page=guides/production" className="button">
            Read the guide
          </Link>
          <button type="button" className="button" onClick={() => checklist.set("hidden")}>
            Hide
          </button>
        </>
      }
    >
      <ul className="tasks" aria-label="First steps">
        {items.map(({ name, why, isDone, next }) => (
          <li key={name}>
            <strong>
              <Shape tone={isDone ? "ok" : "off"} />
              {name}
            </strong>
            <span className="muted">{isDone ? "Done" : why}</span>
            {!isDone &&
              (typeof next === "string" ? (
                <Link href={next} className="button">
                  New stack
                </Link>
              ) : (
                <ActionButton action={next} />
              ))}
          </li>
        ))}
      </ul>
    </Section>
  );
}
