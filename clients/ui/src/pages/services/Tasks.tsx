import type { ReactElement } from "react";
import { useContainers, useNodes } from "../../api/queries";
import type { Service, Task } from "../../api/types";
import { goTo, linkTo } from "../../app/location";
import { DataTable } from "../../components/DataTable";
import { Squares } from "../../components/Squares";
import { Status } from "../../components/Status";
import { Middle, None, Time } from "../../components/values";
import { compareText, imageName, seconds, sentence } from "../../model/format";
import { isOutdated, taskState, type State } from "../../model/states";

function isCurrent(task: Task): boolean {
  return task.DesiredState !== "shutdown" && task.DesiredState !== "remove";
}

export function Tasks({ service, tasks }: { service: Service; tasks: Task[] }): ReactElement {
  const nodes = new Map(useNodes().data?.map((node) => [node.ID, node]));
  const nodeOf = (task: Task) => nodes.get(task.NodeID ?? "");
  const containers = new Set(useContainers().data?.map((each) => each.Id));
  const nameOf = (task: Task) => `${service.Spec.Name}.${task.Slot || nodeOf(task)?.Description.Hostname}`;
  const linkOf = ({ Status }: Task) => {
    const id = Status.ContainerStatus?.ContainerID ?? "";
    return containers.has(id) ? linkTo("containers", id) : undefined;
  };
  const sorted = tasks.toSorted(
    (a, b) => compareText(nameOf(a), nameOf(b)) || seconds(b.CreatedAt) - seconds(a.CreatedAt),
  );
  const stateOf = (task: Task): State => {
    const state = taskState(task, nodeOf(task));
    const { Err } = task.Status;
    if (!Err || state.tone === "down") return state;
    // The error of a running task is a warning.
    return state.tone === "ok"
      ? { tone: "warn", text: `Running: ${Err}` }
      : { ...state, text: sentence(Err) };
  };
  return (
    <>
      <Squares
        squares={sorted
          .filter((task) => isCurrent(task) || task.Status.State === "running")
          .map((task) => ({
            key: task.ID,
            name: nameOf(task),
            state: taskState(task, nodeOf(task)),
            isOutdated: isOutdated(task, service),
          }))}
      />
      <DataTable
        label="Tasks"
        rows={sorted}
        idOf={(task) => task.ID}
        isMuted={(task) => !isCurrent(task)}
        open={(task) => linkOf(task) && goTo(linkOf(task) ?? "")}
        empty={<None>The service has no tasks.</None>}
        columns={[
          {
            title: "Task",
            width: 120,
            grow: 1,
            render: (task) => (isCurrent(task) ? nameOf(task) : `↳ ${nameOf(task)}`),
          },
          { title: "State", width: 150, grow: 3, render: (task) => <Status state={stateOf(task)} /> },
          { title: "Node", width: 80, grow: 1, render: (task) => nodeOf(task)?.Description.Hostname },
          { title: "Since", width: 120, render: (task) => <Time value={task.Status.Timestamp} /> },
          {
            title: "Image",
            width: 160,
            grow: 2,
            render: (task) => <Middle text={imageName(task.Spec.ContainerSpec.Image)} />,
          },
        ]}
      />
    </>
  );
}
