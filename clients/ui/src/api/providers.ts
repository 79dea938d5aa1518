// Node pools, DNS zones, and the providers behind them.

import type { Labels } from "./types";

export interface ProviderOption {
  Name: string;
  Description: string;
  Default: string;
  Required: boolean;
}

/** A provider that cannot describe itself has only its name and `Error`. */
export interface ProviderDescription {
  Name: string;
  Error?: string;
  Description?: string;
  Options?: ProviderOption[];
  OtherOptions?: boolean;
  Secret?: string;
  SecretRequired?: boolean;
}

/** What a pool or a zone passes to its provider. */
export interface Account {
  Provider: string;
  Options: Labels;
  Secret: string;
}

export interface Install {
  Package: string;
  SHA256: string;
  Version: string;
  Advertise: string;
  Settings: string[];
  NoDocker: boolean;
  Container: boolean;
}

export interface PoolSettings {
  Labels: Labels;
  Min: number;
  Max: number;
  CPU: number;
  Cooldown: string;
  NodeNanoCPUs: number;
  NodeMemory: number;
  Install: Install;
}

export interface Instance {
  Name: string;
  State: "creating" | "joining" | "ready" | "draining" | "deleting";
  Since: number;
  ProviderID: string;
  Address: string;
  NodeID: string;
  NodeName: string;
  Message: string;
}

export interface Pool extends Account, PoolSettings {
  Name: string;
  Paused: boolean;
  CreatedAt: string;
  Size: number;
  Ready: number;
  State: "ready" | "scaling" | "paused" | "failing" | "removing";
  Message: string;
  Instances: Instance[];
  Decisions: { Time: number; Action: string; Instance: string; Reason: string }[];
}

export interface ZoneSettings {
  TTL: number;
  Private: boolean;
  Target: string;
}

export interface Zone extends Account, ZoneSettings {
  Name: string;
  CreatedAt: string;
  State: "pending" | "synced" | "failing" | "removing";
  Message: string;
  SyncedAt: number;
  Names: number;
  Conflicts: number;
}

export interface ZoneName {
  Name: string;
  State: "published" | "pending" | "conflict" | "withheld" | "expiring";
  Message: string;
  Sources: string[];
  Records: { Type: string; TTL: number; Values: string[] }[];
}
