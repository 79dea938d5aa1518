// The parts of the API's responses that the UI reads. Docker's own are those of API version 1.41.

import type { Probe } from "../model/health";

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
  Path: string;
  Args: string[];
  RestartCount: number;
  Config: { Env: string[] | null };
  HostConfig: { Memory: number; NanoCpus: number; RestartPolicy: { Name: string } };
  State: {
    OOMKilled: boolean;
    Error: string;
    StartedAt: string;
    Health?: { Log: Probe[] | null };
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
      Mounts?: { Type: string; Source?: string; VolumeOptions?: { Labels?: Labels } }[];
      Secrets?: { SecretID: string }[];
      Configs?: { ConfigID: string }[];
    };
    Networks?: { Target: string }[];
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

export interface Finding {
  Check: string;
  Status: string;
  Node: string;
  Message: string;
  Remedy: string;
}

export interface Explanation {
  Steps: Finding[];
  Nodes: { Node: string; Eligible: boolean; Reason: string }[];
  Logs: string[];
}

export interface Placement {
  Candidates: { Node: string; Reason: string }[];
  Rejected: { Node: string; Reason: string }[];
  Warnings: string[];
}

export interface FailoverPlan {
  Containers: { Id: string; Name: string; To: string; Reason: string }[];
}

export interface Mesh {
  Error: string;
  Peers: { ID: string; Name: string; Reachability: string; RoundTripMicroseconds?: number }[];
}

export interface Route {
  Name: string;
  Rule: string;
  Entries: string[];
  Error: string;
  /** An older node reports no state. */
  State?: "active" | "degraded" | "unavailable" | "invalid";
  Reason?: string;
  /** False if the route is not meant to serve, for example because its containers were stopped. */
  Wanted?: boolean;
  Servers: Backend[];
}

export interface Backend {
  Id: string;
  Name: string;
  Weight: number;
  Stopping: boolean;
  State?: "serving" | "standby" | "stopping" | "starting" | "unreachable";
  Reason?: string;
}

export interface Certificates {
  Certificates: { Name: string; Hosts: string[]; NotAfter: number; File?: string }[];
  Orders: { Host: string; State: string; Reason?: string }[];
}

export interface VolumeStatus {
  Name: string;
  Home: string;
  State: string;
  Policy: Labels;
  Replicas: { Node: string; SyncedAt: string }[];
  LastSnapshot: string;
  LastBackup: string;
  LastVerifiedRestore?: string;
  Group?: string[];
  LastError: string;
  Warnings: string[];
}

export interface Snapshot {
  ID: string;
  Name: string;
  Time: string;
  Size: number;
  Diverged: boolean;
  Nodes: string[];
  Targets: string[];
  DamagedOn?: string[];
  LackedBy?: string;
}

export interface Job {
  State: "running" | "done" | "failed" | "canceled";
  Progress: string;
  Result: string;
  Error: string;
  Warnings: string[];
}

export interface Stats {
  Nodes: {
    ID: string;
    CPUs: number;
    CPU: number;
    Memory: number;
    MemoryTotal: number;
    Disk: number;
    DiskTotal: number;
  }[];
  Containers: { ID: string; CPU: number; Memory: number }[];
  Routes: { Name: string; Requests: number; Errors: number; Latency: number }[];
}

export interface History {
  Start: number;
  Step: number;
  Series: { Metric: string; Average: (number | null)[] }[];
  Unreachable: string[];
}

export interface Alert {
  ID: string;
  Rule: string;
  Object: string;
  State: "firing" | "resolved";
  Message: string;
  Since: number;
  Resolved: number;
  Silenced: boolean;
}

export interface AlertRule {
  Name: string;
  Description: string;
  BuiltIn: boolean;
  Enabled: boolean;
  Metric: string;
  Above: number;
  For: string;
  Filter: string;
}

export interface Silence {
  ID: string;
  Rule: string;
  Object: string;
  Until: number;
}
