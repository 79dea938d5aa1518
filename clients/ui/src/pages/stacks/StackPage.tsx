import { lazy, type ReactElement } from "react";
import { Link } from "wouter";
import { sync, updateImages } from "../../actions/deploy";
import { changeRepository } from "../../actions/gitLink";
import { removeStack } from "../../actions/stackRemoval";
import { changeProject, changeStack } from "../../actions/stacks";
import { may } from "../../api/identity";
import { useContainers, useIsClustered, useServices } from "../../api/queries";
import { goTo, linkTo } from "../../app/location";
import { DataTable } from "../../components/DataTable";
import { Links } from "../../components/Links";
import { Logs } from "../../components/Logs";
import { Metrics } from "../../components/Metrics";
import { Body, Missing, Page, PageTabs, Section } from "../../components/Page";
import { Loaded, Skeleton } from "../../components/states";
import { None } from "../../components/values";
import { isProject, stackState, type Stack } from "../../model/stacks";
import Application from "../Application";
import { ContainerTable } from "../containers/columns";
import { serviceColumns, serviceName } from "../services/columns";
import { Builds } from "./Builds";
import { Files } from "./Files";
import { Previews } from "./Previews";
import { Progress } from "./Progress";
import { Revisions } from "./Revisions";
import { useStackRecords, useStacks } from "./useStacks";

const Configuration = lazy(() => import("../Configuration"));
const Topology = lazy(() => import("./Topology"));

function Members({ stack }: { stack: Stack }): ReactElement {
  const ofCompose = isProject(stack);
  return (
    <Body>
      {!ofCompose && (
        <Section title="Services">
          <DataTable
            label="Services"
            rows={stack.services}
            columns={serviceColumns}
            idOf={serviceName}
            open={(row) => goTo(linkTo("services", serviceName(row)))}
            empty={<None>The stack has no services.</None>}
          />
        </Section>
      )}
      <Application containers={stack.containers} services={stack.services.map(serviceName)} />
      <Section title="Containers">
        <ContainerTable
          containers={stack.containers.filter((each) => ofCompose || each.State !== "exited")}
          empty="No container runs."
        />
      </Section>
    </Body>
  );
}

function Configure({ stack }: { stack: Stack }): ReactElement {
  const { name, record } = stack;
  if (record?.Template) return <Files record={record} />;
  if (record?.Revision) return <Configuration of={record} />;
  return (
    <Body>
      <p>
        {isProject(stack)
          ? "Compose manages this project. Convert it to a stack to edit it here, with revisions and rollbacks. It keeps its volumes and directories."
          : "This stack has no revision yet. Deploy its generated file once, and then the forms edit that file."}
      </p>
      <div className="buttons">
        {isProject(stack) ? (
          <Link href={`/stacks?new=Editor&convert=${encodeURIComponent(name)}`} className="button primary">
            Convert to a stack
          </Link>
        ) : (
          <Link href={linkTo("stacks", name, "files")} className="button">
            Open the file
          </Link>
        )}
      </div>
    </Body>
  );
}

function Details({ stack }: { stack: Stack }): ReactElement {
  const isClustered = useIsClustered();
  const { record } = stack;
  const upgrade = record?.Template?.Upgrade;
  return (
    <Page
      title={stack.name}
      state={stackState(stack)}
      controls={
        upgrade &&
        may("deploy") && (
          <Link href={linkTo("stacks", stack.name, "configure")} className="tag">
            Upgrade to {upgrade}
          </Link>
        )
      }
      actions={[
        record?.Git && sync(record),
        record?.Git && changeRepository(record, record.Git),
        !!record?.Revision && updateImages(record),
        record &&
          record.State !== "removed" &&
          changeStack(record.State === "stopped" ? "start" : "stop", stack),
        ...(["start", "stop", "restart"] as const).map((verb) => changeProject(verb, stack)),
        removeStack(stack),
      ]}
    >
      {record && <Progress record={record} />}
      <Links containers={stack.containers} />
      <PageTabs
        tabs={{
          Services: <Members stack={stack} />,
          Configure: may("deploy") && isClustered && <Configure stack={stack} />,
          Topology: <Topology stack={stack} />,
          Logs: may("operate") && isClustered && <Logs name={stack.name} source={{ stack: [stack.name] }} />,
          Metrics: (
            <Body>
              <Metrics
                selector={{ stack: stack.name }}
                markers={stack.services.map((each) => each.UpdatedAt)}
              />
            </Body>
          ),
          Files: may("deploy") && record && !record.Template && <Files record={record} />,
          Revisions: record && <Revisions record={record} />,
          Builds: record?.Git && <Builds stack={stack.name} />,
          Previews: record?.Git && <Previews stack={stack.name} />,
        }}
      />
    </Page>
  );
}

export default function StackPage({ id }: { id: string }): ReactElement {
  const stack = useStacks().find((each) => each.name === id);
  // Without its services, a stack would seem to be stopped.
  const isLoading = [useStackRecords(), useServices()].some((each) => each.isLoading);
  return (
    <Loaded query={useContainers()}>
      {() => (isLoading ? <Skeleton /> : stack ? <Details stack={stack} /> : <Missing kind="stack" />)}
    </Loaded>
  );
}
