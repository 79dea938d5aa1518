import { lazy } from "react";

export const Logs = lazy(() => import("./LogView"));
