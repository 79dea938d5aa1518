import { QueryClientProvider } from "@tanstack/react-query";
import { lazy, type ReactNode } from "react";
import { createRoot } from "react-dom/client";
import { followFailures } from "./api/failures";
import { followIdentity, hasNodes, may, refreshIdentity } from "./api/identity";
import { followEvents } from "./api/live";
import { prefetchContainers, queryClient } from "./api/queries";
import { environment, isRelayed, isSignedOut, openRelaySession, takeFragment } from "./api/session";
import { App } from "./app/App";
import { followEnvironment } from "./app/location";
import { followTheme } from "./app/preferences";
import { Boundary } from "./components/states";
import { splitPath } from "./model/access";
import "./styles/theme.css";
import "./styles/layout.css";
import "./styles/controls.css";
import "./styles/table.css";
import "./styles/overlays.css";
import "./styles/views.css";

const Invitation = lazy(() => import("./pages/signin/Invitation"));
const Login = lazy(() => import("./pages/signin/Login"));

// How long the first render waits for the list of containers, in milliseconds. A list that arrives in
// time saves a render with placeholders.
const listWait = 100;

function render(page: ReactNode): void {
  createRoot(document.getElementById("root") as HTMLElement).render(
    <QueryClientProvider client={queryClient}>
      <Boundary>{page}</Boundary>
    </QueryClientProvider>,
  );
}

async function start(): Promise<void> {
  const fragment = takeFragment();
  const place = splitPath(location.pathname);
  if (!isRelayed && place.rest === "/invitation") return render(<Invitation fragment={fragment} />);
  if (!isRelayed && place.rest === "/login") return render(<Login fragment={fragment} />);

  environment.set(place.environment);
  followEnvironment();
  const secret = isRelayed && fragment.get("secret");
  // Without a response, the page starts anyway and says that it is disconnected.
  if (secret) await openRelaySession(secret).catch(() => undefined);
  await refreshIdentity().catch(() => undefined);
  followIdentity();
  followEvents();
  followFailures();
  isSignedOut.subscribe(() =>
    queryClient.removeQueries({ predicate: (each) => each.queryKey[0] !== "login" }),
  );
  if (may("view") && hasNodes())
    await Promise.race([prefetchContainers(), new Promise((resolve) => setTimeout(resolve, listWait))]);
  render(<App />);
}

followTheme();
// A new link differs from the open page only in its fragment, so the browser does not load it.
addEventListener("hashchange", () => location.hash && location.reload());
void start();
