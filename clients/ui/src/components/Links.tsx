import type { ReactNode } from "react";
import { retryCertificate } from "../actions/networks";
import type { Certificates } from "../api/drover";
import { useRead, useRoutes } from "../api/queries";
import type { Container } from "../api/types";
import { routeState, type State } from "../model/states";
import { ActionButton } from "./buttons";
import { Shape } from "./Status";

function secureHost(url: string): string | undefined {
  return /^https:\/\/([^:/]+)/.exec(url)?.[1];
}

/** An order that renews a certificate keeps no visitor out. */
function certificateState(url: string, known?: Certificates): State | undefined {
  const host = secureHost(url);
  const order = known?.Orders.find(({ Host, Obsolete }) => Host === host && !Obsolete);
  const names = [host, host?.replace(/^[^.]+/, "*")];
  if (!order || known?.Certificates.some(({ Hosts }) => Hosts.some((each) => names.includes(each))))
    return undefined;
  return { tone: "warn", text: ["No trusted certificate yet", order.Reason].filter(Boolean).join(": ") };
}

/** The URLs of the routes that lead to these containers. */
export function Links({ containers }: { containers: Container[] }): ReactNode {
  const ids = new Set(containers.map((each) => each.Id));
  const routes = (useRoutes().data?.Routes ?? []).filter(({ Servers }) =>
    Servers.some(({ Id }) => ids.has(Id)),
  );
  const certificates = useRead<Certificates>("certificate", "/drover/certificates", {
    every: 10,
    enabled: routes.length > 0,
  }).data;
  const stateOf = (url: string, route: State) =>
    (route.tone === "ok" && certificateState(url, certificates)) || route;
  const states = new Map(
    routes.flatMap((route) => route.URLs.map((url) => [url, stateOf(url, routeState(route))])),
  );
  if (states.size === 0) return null;
  const failedOrder = (url: string) =>
    certificates?.Orders.find(
      ({ Host, State, Obsolete }) => State === "invalid" && !Obsolete && Host === secureHost(url),
    );
  return (
    <ul className="links" aria-label="URLs">
      {[...states].map(([url, { tone, text }]) => (
        <li key={url}>
          <Shape tone={tone} />
          <a href={url} target="_blank" rel="noreferrer">
            {url}
          </a>
          {tone !== "ok" && <span className="muted">{text}</span>}
          {tone !== "ok" && failedOrder(url) && (
            <ActionButton action={retryCertificate(secureHost(url) ?? "")} />
          )}
        </li>
      ))}
    </ul>
  );
}
