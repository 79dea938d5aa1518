import { useMemo, useState, type ReactElement } from "react";
import { changeContainers, newContainer, removeContainers, startShell } from "../../actions/containers";
import { may } from "../../api/identity";
import { useContainers } from "../../api/queries";
import type { Container } from "../../api/types";
import { goTo, useParameter } from "../../app/location";
import { ActionButton, Check } from "../../components/buttons";
import { List, logsKey } from "../../components/List";
import { Page } from "../../components/Page";
import { Empty, Loaded } from "../../components/states";
import type { Searchable } from "../../model/filter";
import { labelLines } from "../../model/input";
import { containerState, isEndedTask, stackOf } from "../../model/states";
import { containerId, isOnDownNode, useContainerColumns } from "./columns";

function searchable(container: Container): Searchable {
  return {
    text: `${container.Names[0]} ${container.Image} ${container.Id.slice(0, 12)}`,
    fields: {
      node: () => [container.Node?.Name],
      stack: () => [stackOf(container)],
      state: () => [container.State, containerState(container).text],
      label: () => labelLines(container.Labels),
    },
  };
}

function Selected({ containers, clear }: { containers: Container[]; clear: () => void }): ReactElement {
  const showLogs = () => goTo(`/logs?target=${containers.map((each) => each.Id.slice(0, 12)).join("+")}`);
  return (
    <div className="toolbar selected" role="group" aria-label="Selected containers">
      <strong>{containers.length} selected</strong>
      {(["start", "stop", "restart"] as const).map((verb) => (
        <ActionButton key={verb} action={changeContainers(verb, containers)} />
      ))}
      <ActionButton action={removeContainers(containers)} />
      <button type="button" className="button" onClick={showLogs}>
        Logs
      </button>
      <span className="spacer" />
      <button type="button" className="button" onClick={clear}>
        Clear
      </button>
    </div>
  );
}

export function Containers(): ReactElement {
  const [system, setSystem] = useParameter("system");
  const [earlier, setEarlier] = useParameter("earlier");
  const containers = useContainers(system !== "");
  const columns = useContainerColumns();
  // The table would sort a new array again at every keystroke in the filter.
  const rows = useMemo(
    () => (containers.data ?? []).filter((each) => earlier || !isEndedTask(each)),
    [containers.data, earlier],
  );
  const [ids, setIds] = useState(new Set<string>());
  const selected = ids.size > 0 ? (containers.data?.filter((each) => ids.has(each.Id)) ?? []) : [];
  return (
    <Page
      title="Containers"
      filter="Filter, or node: stack: state: label:"
      controls={
        <>
          <Check
            label="Earlier tasks"
            isOn={earlier !== ""}
            onChange={(isOn) => setEarlier(isOn ? "1" : "")}
          />
          <Check label="System" isOn={system !== ""} onChange={(isOn) => setSystem(isOn ? "1" : "")} />
        </>
      }
      primary={newContainer}
    >
      <Loaded query={containers}>
        {() => (
          <List
            label="Containers"
            rows={rows}
            columns={columns}
            idOf={containerId}
            searchable={searchable}
            isMuted={(row) => isOnDownNode(row) || isEndedTask(row)}
            selection={may("operate") ? { ids, set: setIds } : undefined}
            keys={{ ...logsKey(containerId), ...(may("deploy") && { s: startShell }) }}
            empty={
              <Empty
                text="There are no containers yet."
                action={newContainer}
                command="docker run --detach nginx"
              />
            }
          />
        )}
      </Loaded>
      {selected.length > 0 && may("operate") && (
        <Selected containers={selected} clear={() => setIds(new Set())} />
      )}
    </Page>
  );
}
