import { useState, type ReactElement } from "react";
import { useBuilds } from "../../api/builds";
import type { Build } from "../../api/drover";
import { may } from "../../api/identity";
import { BuildLog } from "../../components/BuildLog";
import type { Column } from "../../components/columns";
import { DataTable } from "../../components/DataTable";
import { stateColumn } from "../../components/List";
import { Body, Section } from "../../components/Page";
import { Empty, Failure, Loaded } from "../../components/states";
import { Time } from "../../components/values";
import { progressState } from "../../model/builds";
import { sentence, shortId } from "../../model/format";

const columns: Column<Build>[] = [
  {
    title: "Started",
    width: 130,
    value: (row) => row.StartedAt,
    render: (row) => <Time value={row.StartedAt} />,
  },
  stateColumn<Build>(progressState),
  { title: "Commit", width: 120, value: (row) => shortId(row.Commit) },
  { title: "Services", width: 120, grow: 2, value: (row) => row.Services.join(", ") },
  { title: "Node", width: 100, grow: 1, value: (row) => row.Node },
];

const idOf = (build: Build) => build.ID;

export function Builds({ stack }: { stack: string }): ReactElement {
  const [selected, select] = useState<string>();
  return (
    <Loaded query={useBuilds(stack)}>
      {(builds) => {
        const build = builds.find((each) => each.ID === selected) ?? builds[0];
        if (!build)
          return (
            <Empty text="This stack has no builds. A deployment builds the services that have “build”." />
          );
        return (
          <Body>
            <DataTable
              label="Builds"
              rows={builds}
              columns={columns}
              idOf={idOf}
              current={build.ID}
              open={(row) => select(row.ID)}
              empty={null}
            />
            <Section title={`Build ${shortId(build.ID)}`}>
              {build.Error &&
                (build.State === "failed" ? (
                  <Failure error={build.Error} />
                ) : (
                  <p className="muted">{sentence(build.Error)}</p>
                ))}
              {may("operate") ? (
                <BuildLog stack={stack} build={build} />
              ) : (
                <p className="muted">Your role does not include logs.</p>
              )}
            </Section>
          </Body>
        );
      }}
    </Loaded>
  );
}
