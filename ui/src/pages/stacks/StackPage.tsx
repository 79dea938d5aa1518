import { lazy, type ReactElement } from "react";
import { changeProject, removeStack } from "../../actions/stacks";
import { useContainers, useIsClustered } from "../../api/queries";
import { goTo, linkTo } from "../../app/location";
import { DataTable } from "../../components/DataTable";
import { Logs } from "../../components/Logs";
import { Metrics } from "../../components/Metrics";
import { Body, Missing, Page, PageTabs, Section } from "../../components/Page";
import { Loaded } from "../../components/states";
import { isProject, stackState, type Stack } from "../../model/stacks";
import { ContainerTable } from "../containers/columns";
import { serviceColumns, serviceName } from "../services/columns";
import { useStacks } from "./Stacks";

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
            empty={null}
          />
        </Section>
      )}
      <Section title="Containers">
        <ContainerTable
          containers={stack.containers.filter((each) => ofCompose || each.State !== "exited")}
          empty="No container runs."
        />
      </Section>
    </Body>
  );
}

function Details({ stack }: { stack: Stack }): ReactElement {
  const isClustered = useIsClustered();
  return (
    <Page
      title={stack.name}
      state={stackState(stack)}
      actions={[
        ...(["start", "stop", "restart"] as const).map((verb) => changeProject(verb, stack)),
        removeStack(stack),
      ]}
    >
      <PageTabs
        tabs={{
          Services: <Members stack={stack} />,
          Topology: <Topology stack={stack} />,
          Logs: isClustered && <Logs name={stack.name} source={{ stack: [stack.name] }} />,
          Metrics: (
            <Body>
              <Metrics
                selector={{ stack: stack.name }}
                markers={stack.services.map((each) => each.UpdatedAt)}
              />
            </Body>
          ),
        }}
      />
    </Page>
  );
}

export function StackPage({ id }: { id: string }): ReactElement {
  const stack = useStacks().find((each) => each.name === id);
  return (
    <Loaded query={useContainers()}>
      {() => (stack ? <Details stack={stack} /> : <Missing kind="stack" />)}
    </Loaded>
  );
}
