// The responses of the routes for access control.

export type Permission = "view" | "operate" | "deploy" | "manage" | "admin";

export interface Identity {
  ID: string;
  Name: string;
  Admin: boolean;
  HasPassword: boolean;
  Credential: { Kind: string; Expires?: string };
  Environment: string;
  Role: string;
  Permissions: Permission[];
  Environments: { Name: string; Role: string; Nodes: number }[];
  AccessControl: boolean;
  WebURL: string;
}

/** The response to a removal or a revocation. */
export interface Revoked {
  Unreachable: string[];
}

/** A role, a credential or a webhook that a user has given to others. */
export interface Granted {
  Kind: string;
  ID: string;
  Subject: string;
  Environment: string;
  Role: string;
}

export interface Environment {
  ID: string;
  Name: string;
  Version: number;
  Allow: string[];
  Limits: Record<string, number>;
  RequireMajority: boolean;
  Nodes: string[];
  CreatedAt: string;
}

export interface Grant {
  Environment: string;
  Role: string;
}

export interface User {
  ID: string;
  Name: string;
  Version: number;
  Provider: string;
  Disabled: boolean;
  Admin: boolean;
  HasPassword: boolean;
  Groups: string[];
  Roles: Grant[];
  SignedInAt?: string;
}

export interface Member extends Grant {
  ID: string;
  Subject: string;
  Pending: boolean;
  CreatedBy: string;
  CreatedAt: string;
}

export interface Invitation extends Grant {
  ID: string;
  CreatedBy: string;
  Expires: string;
}

export interface Account extends Grant {
  ID: string;
  Name: string;
  CreatedAt: string;
}

export interface Credential {
  ID: string;
  Kind: string;
  User: string;
  Environment: string;
  CreatedBy: string;
  Expires: string;
}

export interface Registry {
  ID: string;
  Host: string;
  Username: string;
  CreatedAt: string;
}

export type ProviderType = "oidc" | "github" | "ldap";

export interface Provider {
  ID: string;
  Name: string;
  Version: number;
  Type: ProviderType;
  Settings: Record<string, string>;
  CallbackURL: string;
  CreatedAt: string;
}

export interface SignInOptions {
  Providers: { Name: string; Type: ProviderType | "local" }[];
  CAHash: string;
}

export interface AuditEntry {
  Sequence: number;
  Time: string;
  Node: string;
  Request?: string;
  User?: string;
  Credential?: string;
  Client?: string;
  Environment?: string;
  Route?: string;
  Action?: string;
  Target?: string;
  Decision: string;
  Reason?: string;
  Status?: number;
  DurationMs?: number;
  Count?: number;
  Details?: Record<string, unknown>;
}

export interface Verification {
  OK: boolean;
  Nodes: { Node: string; Entries: number; Problems: string[] }[];
  Unreachable: string[];
}
