// The responses of the routes for stacks and catalogs.

export type Texts = Record<string, string>;

export interface StackRecord {
  Name: string;
  /** 0 if only `docker stack deploy` has deployed it. */
  Revision: number;
  State: "unmanaged" | "deploying" | "deployed" | "failed" | "stopped" | "removed";
  Error: string;
  Services: {
    Name: string;
    State: "ready" | "waiting" | "failed" | "stopped";
    Message: string;
    Running: number;
    Desired: number;
  }[];
  Git?: { URL: string; Ref: string; Dir: string; Poll: string; Commit: string; Error: string };
  Template?: { Catalog: string; Name: string; Version: string; Upgrade: string };
}

export interface Revision {
  Number: number;
  CreatedAt: string;
  Author: string;
  Message: string;
  State: "deploying" | "deployed" | "failed" | "superseded";
  Error: string;
  RollbackTo: number;
  Origin: string;
}

export interface StackFiles {
  Revision: number;
  Files: Texts;
  BinaryFiles?: Texts;
  ComposeFiles?: string[];
  Profiles?: string[];
  /** An empty list means that not even .env is read. */
  EnvFiles?: string[];
  OuterEnvFile?: string;
  Variables: Texts;
  /** The variables that came from the shell of the last deployment. */
  Environment?: Texts;
  /** The names of the variables to mask. */
  Secrets?: string[];
}

export interface Change {
  Kind: string;
  Name: string;
  Action: "create" | "update" | "recreate" | "remove" | "none";
  Restarts: boolean;
  Unplaced: string;
  /** The values are absent where they may hold a password. */
  Fields: { Name: string; Action: "add" | "change" | "remove"; Old?: string; New?: string }[];
}

export interface Plan {
  /** The revision that it was planned against. */
  Version: number;
  Changes: Change[];
  Drift: Change[];
  /** The reasons for which the deployment would be rejected. */
  Refusals?: string[];
  /** The ways in which the deployment would detach or hide data. */
  NeedsForce?: string[];
  /** Files of mounted directories that both the stack's source and the application have changed. */
  Conflicts?: { Path: string; Message: string }[];
  Warnings: string[];
}

export interface Catalog {
  Name: string;
  URL: string;
  Commit: string;
  RefreshedAt: string;
  Error: string;
  Builtin: boolean;
}

export interface TemplateSummary {
  Catalog: string;
  Name: string;
  Title: string;
  Description: string;
  Category: string;
  Version: string;
  HasIcon: boolean;
  Error: string;
}

export interface Question {
  Variable: string;
  Type:
    "string" | "int" | "boolean" | "enum" | "password" | "multiline" | "service" | "certificate" | "hostname";
  Label?: string;
  Description?: string;
  Default?: string;
  Required?: boolean;
  Options?: string[];
  Min?: number;
  Max?: number;
  /** The server generates the answer if there is none. */
  Generated?: boolean;
}

export interface Template extends TemplateSummary {
  Readme: string;
  Versions: string[];
  Questions: Question[];
}
