import type { ReactElement } from "react";
import { addCertificate, retryCertificate, traceUrl } from "../../actions/networks";
import { removal } from "../../actions/removal";
import { path } from "../../api/client";
import { useRead, useRoutes, useUsage } from "../../api/queries";
import type { Certificates, Route } from "../../api/drover";
import { ActionButton, ActionMenu } from "../../components/buttons";
import type { Column } from "../../components/columns";
import { List, stateColumn } from "../../components/List";
import { Page, PageTabs } from "../../components/Page";
import { Empty, Loaded, Warning } from "../../components/states";
import { Time } from "../../components/values";
import { docker } from "../../model/commands";
import { latency, rate, sentence } from "../../model/format";
import { routeId, routeState } from "../../model/states";

/** The route that only redirects to HTTPS has a row of its own if its state differs. */
function isRedirect(route: Route, all: Route[]): boolean {
  const name = route.Name.replace(/-to-https(?=@|$)/, "");
  return (
    name !== route.Name &&
    all.some((each) => each.Name === name && routeState(each).text === routeState(route).text)
  );
}

function RouteList(): ReactElement {
  const usage = useUsage().routes;
  const measured = (
    title: "Requests" | "Errors" | "Latency",
    show: (value: number) => string,
  ): Column<Route> => {
    const value = (row: Route) => usage.get(row.Name)?.[title];
    return {
      title,
      width: 92,
      isNumeric: true,
      value,
      render: (row) => (value(row) === undefined ? undefined : show(value(row) ?? 0)),
    };
  };
  return (
    <Loaded query={useRoutes()}>
      {({ Routes, Errors }) => (
        <>
          {Errors.slice(0, 3).map((error) => (
            <Warning key={error}>{sentence(error)}</Warning>
          ))}
          {Errors.length > 3 && (
            <Warning>“docker drover lb ls” lists {Errors.length - 3} more errors.</Warning>
          )}
          <List
            label="Routes"
            rows={Routes.filter((each) => !isRedirect(each, Routes))}
            idOf={routeId}
            searchable={(row) => ({ text: `${row.Name} ${row.Rule}` })}
            empty={
              <Empty
                text="There are no routes. A label on a container or a service creates one."
                command="docker run -d -l io.drover.lb.web.host=www.example.com nginx"
              />
            }
            columns={[
              { title: "Name", width: 130, grow: 1, value: (row) => row.Name },
              stateColumn(routeState),
              {
                title: "Rule",
                width: 220,
                grow: 3,
                value: (row) => row.Rule,
                render: (row) => <code title={row.Rule}>{row.Rule}</code>,
              },
              {
                title: "HTTPS",
                width: 70,
                value: (row) =>
                  row.URLs[0] ? (row.URLs[0].startsWith("https:") ? "Yes" : "No") : undefined,
              },
              { title: "Backends", width: 92, isNumeric: true, value: (row) => row.Servers.length },
              measured("Requests", rate),
              measured("Errors", rate),
              measured("Latency", latency),
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

function CertificateList(): ReactElement {
  const removeCertificate = (name: string) =>
    removal({
      name,
      permission: "manage",
      confirmation: name,
      description: "Its private key is deleted from all nodes.",
      route: path`/drover/certificates/${name}`,
      command: docker("drover cert rm", name),
    });
  return (
    <Loaded query={useRead<Certificates>("certificate", "/drover/certificates", { every: 10 })}>
      {({ Certificates, Orders }) => (
        <>
          {Orders.filter(({ State, Obsolete }) => State !== "valid" && !Obsolete).map(
            ({ Host, State, Reason }) => (
              <Warning key={Host}>
                {[`ACME order for ${Host}`, State, Reason].filter(Boolean).join(": ")}{" "}
                {State === "invalid" && <ActionButton action={retryCertificate(Host)} />}
              </Warning>
            ),
          )}
          <List
            label="Certificates"
            rows={Certificates}
            hasPanel={false}
            idOf={(row) => `${row.Name} ${row.File}`}
            searchable={(row) => ({ text: `${row.Name} ${row.Hosts.join(" ")}` })}
            empty={
              <Empty
                text="HTTPS routes use the cluster's own CA, which browsers do not trust. An admin can set up Let's Encrypt under Settings."
                action={addCertificate}
                command="docker drover cert add --cert cert.pem --key key.pem www"
              />
            }
            columns={[
              { title: "Name", width: 140, grow: 1, value: (row) => row.Name },
              { title: "Hosts", width: 200, grow: 2, value: (row) => row.Hosts.join(", ") },
              {
                title: "Expires",
                width: 130,
                value: (row) => row.NotAfter,
                render: (row) => <Time value={row.NotAfter} />,
              },
              { title: "Source", width: 140, grow: 1, value: (row) => row.File || "Cluster" },
              {
                title: "",
                width: 40,
                render: (row) => (
                  <ActionMenu
                    label={`Actions for ${row.Name}`}
                    actions={[!row.File && removeCertificate(row.Name)]}
                  />
                ),
              },
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

export function Routes(): ReactElement {
  return (
    <Page title="Routes" filter="Filter" primary={traceUrl} actions={[addCertificate]}>
      <PageTabs parameter="view" tabs={{ Routes: <RouteList />, Certificates: <CertificateList /> }} />
    </Page>
  );
}
