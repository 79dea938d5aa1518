// The table of pages. The sidebar, the router and the palette read it.

import {
  Activity,
  Bell,
  BookOpen,
  Box,
  Boxes,
  Cloud,
  Database,
  Disc3,
  Fingerprint,
  Globe,
  KeyRound,
  Layers,
  LayoutDashboard,
  LayoutGrid,
  Network,
  Package,
  ScrollText,
  Server,
  Settings2,
  ShieldCheck,
  Signpost,
  SquareStack,
  UserRound,
  UsersRound,
  type LucideIcon,
} from "lucide-react";
import { lazy, type ComponentType } from "react";
import type { Permission } from "../api/types";
import { identity, may } from "../api/identity";
import { Containers } from "../pages/containers/Containers";
import { MergedLogs } from "../pages/MergedLogs";
import { Networks } from "../pages/networks/Networks";
import { NodePage } from "../pages/nodes/NodePage";
import { Nodes } from "../pages/nodes/Nodes";
import { Overview } from "../pages/Overview";
import { Routes } from "../pages/routes/Routes";
import { Services } from "../pages/services/Services";
import { Volumes } from "../pages/volumes/Volumes";

// The entry script needs nothing of these, so they load on demand.
const Alerts = lazy(() => import("../pages/Alerts"));
const Audit = lazy(() => import("../pages/access/Audit"));
const Catalog = lazy(() => import("../pages/catalog/Catalog"));
const ContainerPage = lazy(() => import("../pages/containers/ContainerPage"));
const EnvironmentPage = lazy(() => import("../pages/access/EnvironmentPage"));
const Environments = lazy(() => import("../pages/access/Environments"));
const Events = lazy(() => import("../pages/Events"));
const Images = lazy(() => import("../pages/Images"));
const Manual = lazy(() => import("../pages/Manual"));
const Members = lazy(() => import("../pages/access/Members"));
const NetworkPage = lazy(() => import("../pages/networks/NetworkPage"));
const PoolPage = lazy(() => import("../pages/pools/PoolPage"));
const Pools = lazy(() => import("../pages/pools/Pools"));
const ProviderPage = lazy(() => import("../pages/access/ProviderPage"));
const Providers = lazy(() => import("../pages/access/Providers"));
const Registries = lazy(() => import("../pages/access/Registries"));
const RoutePage = lazy(() => import("../pages/routes/RoutePage"));
const Secrets = lazy(() => import("../pages/Secrets"));
const ServicePage = lazy(() => import("../pages/services/ServicePage"));
const Settings = lazy(() => import("../pages/Settings"));
const StackPage = lazy(() => import("../pages/stacks/StackPage"));
const Stacks = lazy(() => import("../pages/stacks/Stacks"));
const TemplatePage = lazy(() => import("../pages/catalog/TemplatePage"));
const Users = lazy(() => import("../pages/access/Users"));
const VolumePage = lazy(() => import("../pages/volumes/VolumePage"));
const ZonePage = lazy(() => import("../pages/zones/ZonePage"));
const Zones = lazy(() => import("../pages/zones/Zones"));

export interface PageRow {
  path: string;
  title: string;
  permission: Permission;
  icon: LucideIcon;
  List: ComponentType;
  /** One object, as a page and in the side panel. */
  Detail?: ComponentType<{ id: string }>;
  needsCluster?: boolean;
  needsAccessControl?: boolean;
}

const accessPages: PageRow[] = [
  { path: "members", title: "Members", permission: "manage", icon: UsersRound, List: Members },
  { path: "audit", title: "Audit log", permission: "manage", icon: ShieldCheck, List: Audit },
  {
    path: "environments",
    title: "Environments",
    permission: "view",
    icon: SquareStack,
    List: Environments,
    Detail: EnvironmentPage,
  },
  { path: "users", title: "Users", permission: "admin", icon: UserRound, List: Users },
  {
    path: "providers",
    title: "Providers",
    permission: "admin",
    icon: Fingerprint,
    List: Providers,
    Detail: ProviderPage,
  },
];

const groups: PageRow[][] = [
  [{ path: "", title: "Overview", permission: "view", icon: LayoutDashboard, List: Overview }],
  [
    { path: "stacks", title: "Stacks", permission: "view", icon: Layers, List: Stacks, Detail: StackPage },
    {
      path: "services",
      title: "Services",
      permission: "view",
      icon: Boxes,
      List: Services,
      Detail: ServicePage,
      needsCluster: true,
    },
    {
      path: "containers",
      title: "Containers",
      permission: "view",
      icon: Box,
      List: Containers,
      Detail: ContainerPage,
    },
    {
      path: "catalog",
      title: "Catalog",
      permission: "view",
      icon: LayoutGrid,
      List: Catalog,
      Detail: TemplatePage,
      needsCluster: true,
    },
  ],
  [
    {
      path: "nodes",
      title: "Nodes",
      permission: "view",
      icon: Server,
      List: Nodes,
      Detail: NodePage,
      needsCluster: true,
    },
    {
      path: "pools",
      title: "Pools",
      permission: "view",
      icon: Cloud,
      List: Pools,
      Detail: PoolPage,
      needsCluster: true,
    },
    {
      path: "networks",
      title: "Networks",
      permission: "view",
      icon: Network,
      List: Networks,
      Detail: NetworkPage,
    },
    {
      path: "routes",
      title: "Routes",
      permission: "view",
      icon: Signpost,
      List: Routes,
      Detail: RoutePage,
      needsCluster: true,
    },
    {
      path: "zones",
      title: "DNS zones",
      permission: "view",
      icon: Globe,
      List: Zones,
      Detail: ZonePage,
      needsCluster: true,
    },
    {
      path: "volumes",
      title: "Volumes",
      permission: "view",
      icon: Database,
      List: Volumes,
      Detail: VolumePage,
    },
    { path: "images", title: "Images", permission: "view", icon: Disc3, List: Images },
    {
      path: "secrets",
      title: "Secrets",
      permission: "view",
      icon: KeyRound,
      List: Secrets,
      needsCluster: true,
    },
    {
      path: "registries",
      title: "Registries",
      permission: "manage",
      icon: Package,
      List: Registries,
      needsCluster: true,
    },
  ],
  [
    { path: "alerts", title: "Alerts", permission: "view", icon: Bell, List: Alerts, needsCluster: true },
    { path: "events", title: "Events", permission: "view", icon: Activity, List: Events },
    {
      path: "logs",
      title: "Logs",
      permission: "operate",
      icon: ScrollText,
      List: MergedLogs,
      needsCluster: true,
    },
  ],
  accessPages.map((page) => ({ ...page, needsAccessControl: true })),
  [
    { path: "settings", title: "Settings", permission: "view", icon: Settings2, List: Settings },
    { path: "manual", title: "Manual", permission: "view", icon: BookOpen, List: Manual },
  ],
];

const groupTitles = ["", "Applications", "Infrastructure", "Monitoring", "Access", ""];

export const pageGroups = groups.map((pages, index) => ({ title: groupTitles[index], pages }));

export const pages = groups.flat();

export function exists(page: PageRow): boolean {
  return !page.needsAccessControl || identity.get()?.AccessControl === true;
}

/** Whether the sidebar and the palette list the page. */
export function isOffered(page: PageRow, isClustered: boolean): boolean {
  return exists(page) && may(page.permission) && (isClustered || !page.needsCluster);
}
