// The parts of Docker's responses that the UI reads, as of API version 1.41, and names for parts of drover's.
// drover.d.ts has the types of drover's own routes; `npm run types` generates it from the OpenAPI document.

import type { Probe } from "../model/health";
import type { ApiMount } from "../model/mounts";
import type { Identity, Pool, SignInProvider, Zone } from "./drover";

export type Labels = Record<string, string>;

export interface NodeReference {
  ID: string;
  Name: string;
  IP: string;
}

export interface Info {
  Name: string;
  ServerVersion: string;
  Warnings: string[] | null;
  Swarm: { LocalNodeState: string; NodeID: string; NodeAddr: string };
}

export interface Port {
  IP?: string;
  PrivatePort: number;
  PublicPort?: number;
  Type: string;
}

export interface Mount {
  Type: string;
  Name?: string;
  Source: string;
  Destination: string;
  RW: boolean;
}

export type Endpoints = Record<string, { NetworkID: string; IPAddress: string }>;

export interface Container {
  Id: string;
  Names: string[];
  Image: string;
  ImageID: string;
  Created: number;
  State: string;
  Status: string;
  Labels: Labels;
  Ports: Port[] | null;
  Mounts: Mount[] | null;
  NetworkSettings?: { Networks: Endpoints | null };
  Node?: NodeReference;
  /** Not from the API; see failures.ts. */
  Failure?: string;
}

export interface ContainerDetails {
  Id: string;
  Name: string;
  Path: string;
  Args: string[];
  RestartCount: number;
  Config: { Image: string; Cmd: string[] | null; Env: string[] | null; Labels: Labels | null };
  HostConfig: {
    AutoRemove: boolean;
    Binds: string[] | null;
    Mounts?: ApiMount[];
    Memory: number;
    MemoryReservation: number;
    MemorySwap: number;
    NanoCpus: number;
    NetworkMode: string;
    PortBindings: Record<string, { HostIp: string; HostPort: string }[] | null> | null;
    RestartPolicy: { Name: string };
  };
  Mounts: Mount[] | null;
  NetworkSettings: { Networks: Endpoints | null };
  State: {
    Status: string;
    ExitCode: number;
    OOMKilled: boolean;
    Error: string;
    StartedAt: string;
    Health?: { Status: string; Log: Probe[] | null };
  };
}

export interface Versioned<Spec> {
  ID: string;
  Version: { Index: number };
  CreatedAt: string;
  UpdatedAt: string;
  Spec: Spec;
}

export type Availability = "active" | "pause" | "drain";

export interface ClusterNode extends Versioned<{ Labels: Labels; Role: string; Availability: Availability }> {
  Description: {
    Hostname: string;
    Platform: { Architecture: string };
    Resources: { NanoCPUs: number; MemoryBytes: number };
    Engine: { EngineVersion: string };
  };
  Status: { State: string; Addr: string; Message?: string };
  ManagerStatus?: { Leader?: boolean };
  Drover?: {
    DroverVersion: string;
    Kernel: string;
    OperatingSystem: string;
    ReservedNanoCPUs: number;
    ReservedMemory: number;
  };
}

export interface ServiceSpec {
  Name: string;
  Labels?: Labels;
  Mode: { Replicated?: { Replicas?: number }; Global?: object; ReplicatedJob?: object; GlobalJob?: object };
  TaskTemplate: {
    ContainerSpec: {
      Image: string;
      Env?: string[];
      Labels?: Labels;
      Mounts?: (ApiMount & { VolumeOptions?: { Labels?: Labels } })[];
      Secrets?: { SecretID: string; SecretName: string }[];
      Configs?: { ConfigID: string }[];
    };
    Networks?: { Target: string }[];
    Resources?: Partial<Record<"Limits" | "Reservations", { NanoCPUs?: number; MemoryBytes?: number }>>;
    ForceUpdate?: number;
  };
}

export interface Service extends Versioned<ServiceSpec> {
  PreviousSpec?: ServiceSpec;
  Endpoint?: { Ports?: { TargetPort: number; PublishedPort?: number; Protocol: string }[] };
  UpdateStatus?: { State: string; Message: string; StartedAt?: string };
  ServiceStatus?: { RunningTasks: number; DesiredTasks: number; CompletedTasks?: number };
}

export interface Task extends Versioned<ServiceSpec["TaskTemplate"]> {
  Slot?: number;
  NodeID?: string;
  DesiredState: string;
  Status: { State: string; Timestamp: string; Err?: string; ContainerStatus?: { ContainerID?: string } };
}

export interface Network {
  Id: string;
  Name: string;
  Driver: string;
  Internal: boolean;
  Labels: Labels | null;
  IPAM: { Config: { Subnet?: string }[] | null };
  Node?: NodeReference;
}

export interface Volume {
  Name: string;
  Driver: string;
  CreatedAt?: string;
  Labels: Labels | null;
  Options?: Labels | null;
  UsageData?: { Size: number };
  Node?: NodeReference;
}

export interface Image {
  Id: string;
  RepoTags: string[] | null;
  Created: number;
  Size: number;
}

/** A secret or a config. Only configs return their data. */
export type DataObject = Versioned<{ Name: string; Labels?: Labels; Data?: string }>;

export interface EngineEvent {
  Type: string;
  Action: string;
  Actor: { ID: string; Attributes?: Labels | null };
  time: number;
  timeNano: number;
  Node?: string;
}

export type Texts = Record<string, string>;
export type Permission = Identity["Permissions"][number];
export type ProviderType = SignInProvider["Type"];

/** What a pool or a zone passes to its provider. */
export type Account = Pick<Pool, "Provider" | "Options" | "Secret">;
export type PoolSettings = Pick<
  Pool,
  "Labels" | "Min" | "Max" | "CPU" | "Cooldown" | "NodeNanoCPUs" | "NodeMemory" | "Install"
>;
export type ZoneSettings = Pick<Zone, "TTL" | "Private" | "Target">;
