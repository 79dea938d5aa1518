// The table of pages. The sidebar, the router and the palette read it.

import {
  Activity,
  Bell,
  Box,
  Boxes,
  Database,
  Disc3,
  KeyRound,
  Layers,
  LayoutDashboard,
  LayoutGrid,
  Network,
  ScrollText,
  Server,
  Settings2,
  Signpost,
  type LucideIcon,
} from "lucide-react";
import { lazy, type ComponentType } from "react";
import { ContainerPage } from "../pages/containers/ContainerPage";
import { Containers } from "../pages/containers/Containers";
import { MergedLogs } from "../pages/MergedLogs";
import { NetworkPage } from "../pages/networks/NetworkPage";
import { Networks } from "../pages/networks/Networks";
import { NodePage } from "../pages/nodes/NodePage";
import { Nodes } from "../pages/nodes/Nodes";
import { Overview } from "../pages/Overview";
import { RoutePage } from "../pages/routes/RoutePage";
import { Routes } from "../pages/routes/Routes";
import { ServicePage } from "../pages/services/ServicePage";
import { Services } from "../pages/services/Services";
import { VolumePage } from "../pages/volumes/VolumePage";
import { Volumes } from "../pages/volumes/Volumes";

// The entry script needs nothing of these, so they load on demand.
const Alerts = lazy(() => import("../pages/Alerts"));
const Catalog = lazy(() => import("../pages/catalog/Catalog"));
const Events = lazy(() => import("../pages/Events"));
const Images = lazy(() => import("../pages/Images"));
const Secrets = lazy(() => import("../pages/Secrets"));
const Settings = lazy(() => import("../pages/Settings"));
const StackPage = lazy(() => import("../pages/stacks/StackPage"));
const Stacks = lazy(() => import("../pages/stacks/Stacks"));
const TemplatePage = lazy(() => import("../pages/catalog/TemplatePage"));

export interface PageRow {
  path: string;
  title: string;
  icon: LucideIcon;
  List: ComponentType;
  /** One object, as a page and in the side panel. */
  Detail?: ComponentType<{ id: string }>;
  needsCluster?: boolean;
}

export const pageGroups: PageRow[][] = [
  [{ path: "", title: "Overview", icon: LayoutDashboard, List: Overview }],
  [
    { path: "stacks", title: "Stacks", icon: Layers, List: Stacks, Detail: StackPage },
    {
      path: "services",
      title: "Services",
      icon: Boxes,
      List: Services,
      Detail: ServicePage,
      needsCluster: true,
    },
    { path: "containers", title: "Containers", icon: Box, List: Containers, Detail: ContainerPage },
    {
      path: "catalog",
      title: "Catalog",
      icon: LayoutGrid,
      List: Catalog,
      Detail: TemplatePage,
      needsCluster: true,
    },
  ],
  [
    { path: "nodes", title: "Nodes", icon: Server, List: Nodes, Detail: NodePage, needsCluster: true },
    { path: "networks", title: "Networks", icon: Network, List: Networks, Detail: NetworkPage },
    { path: "routes", title: "Routes", icon: Signpost, List: Routes, Detail: RoutePage, needsCluster: true },
    { path: "volumes", title: "Volumes", icon: Database, List: Volumes, Detail: VolumePage },
    { path: "images", title: "Images", icon: Disc3, List: Images },
    { path: "secrets", title: "Secrets", icon: KeyRound, List: Secrets, needsCluster: true },
  ],
  [
    { path: "alerts", title: "Alerts", icon: Bell, List: Alerts, needsCluster: true },
    { path: "events", title: "Events", icon: Activity, List: Events },
    { path: "logs", title: "Logs", icon: ScrollText, List: MergedLogs, needsCluster: true },
  ],
  [{ path: "settings", title: "Settings", icon: Settings2, List: Settings }],
];

export const pages = pageGroups.flat();
