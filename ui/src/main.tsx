import { QueryClientProvider } from "@tanstack/react-query";
import { createRoot } from "react-dom/client";
import { Router } from "wouter";
import { followFailures } from "./api/failures";
import { followEvents } from "./api/live";
import { prefetchContainers, queryClient } from "./api/queries";
import { openSession } from "./api/session";
import { App } from "./app/App";
import { base } from "./app/location";
import { followTheme } from "./app/preferences";
import "./styles/theme.css";
import "./styles/layout.css";
import "./styles/controls.css";
import "./styles/table.css";
import "./styles/overlays.css";
import "./styles/views.css";

function start(): void {
  followEvents();
  followFailures();
  prefetchContainers();
  createRoot(document.getElementById("root") as HTMLElement).render(
    <QueryClientProvider client={queryClient}>
      <Router base={base}>
        <App />
      </Router>
    </QueryClientProvider>,
  );
}

followTheme();
// A new link differs from the open page only in its fragment, so the browser does not load it.
addEventListener("hashchange", () => location.hash && location.reload());
// Without a response, the page starts anyway and says that it is disconnected.
openSession().then(start, start);
