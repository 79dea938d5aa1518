import type { ReactElement } from "react";
import { currentAction, useObstacle } from "../../actions/action";
import { imageOf, scaleService } from "../../actions/services";
import { may } from "../../api/identity";
import { useInfo } from "../../api/queries";
import type { Service } from "../../api/types";
import type { Column } from "../../components/columns";
import { stateColumn } from "../../components/List";
import { Squares, type Square } from "../../components/Squares";
import { Middle, Ports, Time } from "../../components/values";
import { seconds } from "../../model/format";
import { serviceState, type State } from "../../model/states";

export function serviceName(service: Service): string {
  return service.Spec.Name;
}

export function ServicePorts({ service }: { service: Service }): ReactElement {
  const ports = (service.Endpoint?.Ports ?? []).map((port) => ({
    published: port.PublishedPort,
    target: port.TargetPort,
    protocol: port.Protocol,
  }));
  return <Ports ports={ports} address={useInfo().data?.Swarm.NodeAddr} />;
}

function Replicas({ service }: { service: Service }): ReactElement {
  const { RunningTasks: running = 0, DesiredTasks: desired = 0 } = service.ServiceStatus ?? {};
  const scale = scaleService(service);
  const obstacleOf = useObstacle();
  const idle: State = { tone: serviceState(service).tone === "off" ? "off" : "warn", text: "not running" };
  const squares = Array.from({ length: Math.min(Math.max(running, desired), 8) }, (_, index): Square => ({
    key: String(index),
    name: "Task",
    state: index < running ? { tone: "ok", text: "running" } : idle,
  }));
  const text = `${running}/${desired}`;
  return (
    <span className="replicas">
      {scale && may(scale.permission) ? (
        <button
          type="button"
          aria-label={`${text}: scale ${serviceName(service)}`}
          title={obstacleOf(scale) ?? "Scale"}
          disabled={obstacleOf(scale) !== undefined}
          onClick={() => currentAction.set(scale)}
        >
          {text}
        </button>
      ) : (
        <span>{text}</span>
      )}
      <Squares squares={squares} />
    </span>
  );
}

export const serviceColumns: Column<Service>[] = [
  { title: "Name", width: 140, grow: 2, value: serviceName },
  stateColumn(serviceState),
  {
    title: "Replicas",
    width: 170,
    grow: 1,
    value: (row) => row.ServiceStatus?.DesiredTasks,
    render: (row) => <Replicas service={row} />,
  },
  {
    title: "Image",
    width: 170,
    grow: 2,
    value: (row) => imageOf(row.Spec),
    render: (row) => <Middle text={imageOf(row.Spec)} />,
  },
  { title: "Ports", width: 110, grow: 1, render: (row) => <ServicePorts service={row} /> },
  {
    title: "Changed",
    width: 120,
    value: (row) => seconds(row.UpdatedAt),
    render: (row) => <Time value={row.UpdatedAt} />,
  },
];
