import { Menu } from "lucide-react";
import { lazy, useEffect, useState, type ReactElement } from "react";
import { Dialog, Modal, ModalOverlay } from "react-aria-components";
import { Router } from "wouter";
import { createCluster } from "../actions/nodes";
import { hasNodes, identity, may, shownEnvironment } from "../api/identity";
import { connection } from "../api/live";
import { useIsClustered } from "../api/queries";
import { isRelayed, isSignedOut } from "../api/session";
import { useStore } from "../api/store";
import { ActionDialog } from "../components/ActionDialog";
import { closePanel, Forbidden, Missing, Page, PanelContext } from "../components/Page";
import { ReceivedWarnings } from "../components/ReceivedWarnings";
import { Boundary, Empty } from "../components/states";
import { sentence } from "../model/format";
import { Banners } from "./Banners";
import { useKeys } from "./keys";
import { base, useParameter, useSegments } from "./location";
import { exists, pages } from "./pages";
import { Palette } from "./Palette";
import { ShellDrawer } from "./ShellDrawer";
import { Shortcuts } from "./Shortcuts";
import { Sidebar } from "./Sidebar";
import { toast } from "./toast";

const NoRole = lazy(() => import("../pages/signin/NoRole"));
const SignIn = lazy(() => import("../pages/signin/SignIn"));

function Content(): ReactElement {
  const [path, id] = useSegments();
  const [open] = useParameter("open");
  const isClustered = useIsClustered();
  useKeys({ Escape: open ? closePanel : undefined });
  const page = pages.find((each) => each.path === path);
  if (!page || !exists(page) || (id && !page.Detail)) return <Missing kind="page" />;
  if (!may(page.permission)) return <Forbidden title={page.title} />;
  if (!hasNodes() && !page.needsAccessControl && !["settings", "manual"].includes(page.path))
    return (
      <Page title={page.title}>
        <Empty text="This environment has no nodes yet. An admin can move one here under Environments." />
      </Page>
    );
  if (page.needsCluster && isClustered === false)
    return (
      <Page title={page.title}>
        <Empty text="This host is not in a cluster." action={createCluster} command="docker swarm init" />
      </Page>
    );
  const { List, Detail } = page;
  return (
    <>
      <Boundary key={`${path}/${id}`}>{Detail && id ? <Detail id={id} /> : <List />}</Boundary>
      {Detail && open && !id && (
        <section className="panel" aria-label="Details">
          <PanelContext value={open}>
            <Boundary key={open}>
              <Detail id={open} />
            </Boundary>
          </PanelContext>
        </section>
      )}
    </>
  );
}

function Workspace(): ReactElement {
  const [overlay, setOverlay] = useState<"palette" | "shortcuts" | "pages">();
  const close = () => setOverlay(undefined);
  const openPalette = () => setOverlay("palette");
  useKeys({ "?": () => setOverlay("shortcuts") });
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      if (event.key !== "k" || !(event.ctrlKey || event.metaKey) || event.defaultPrevented) return;
      event.preventDefault();
      setOverlay("palette");
    };
    document.addEventListener("keydown", onKeyDown);
    return () => document.removeEventListener("keydown", onKeyDown);
  }, []);
  return (
    <div className="app">
      <Sidebar openPalette={openPalette} />
      <header className="phone-bar">
        <button type="button" className="icon" aria-label="Pages" onClick={() => setOverlay("pages")}>
          <Menu />
        </button>
        <strong>drover</strong>
        {shownEnvironment() && <span className="tag">{shownEnvironment()}</span>}
      </header>
      <main>
        <Banners />
        <ReceivedWarnings />
        <div className="content">
          <Content />
        </div>
        {may("deploy") && <ShellDrawer />}
        <div className="toast" role="status">
          {useStore(toast)}
        </div>
      </main>
      <ActionDialog />
      {overlay === "palette" && <Palette close={close} />}
      {overlay === "shortcuts" && <Shortcuts close={close} />}
      <ModalOverlay isOpen={overlay === "pages"} isDismissable onOpenChange={close} className="backdrop">
        <Modal className="overlay phone-pages">
          <Dialog aria-label="Pages">
            <Sidebar openPalette={openPalette} onNavigate={close} />
          </Dialog>
        </Modal>
      </ModalOverlay>
    </div>
  );
}

function NoSession(): ReactElement {
  return (
    <main className="signed-out">
      <h1>This browser has no session</h1>
      <Empty
        text="A link works once. Press Enter where this command runs to get a new one, or run it again."
        command="docker drover ui"
      />
    </main>
  );
}

/** Shown until the server has said who the user is. */
function Waiting(): ReactElement {
  const link = useStore(connection);
  return (
    <main className="signed-out">
      <h1>Connecting</h1>
      <Empty text={link.state === "disconnected" ? sentence(link.reason) : "Waiting for the server."} />
    </main>
  );
}

export function App(): ReactElement {
  const user = useStore(identity);
  if (useStore(isSignedOut)) return isRelayed ? <NoSession /> : <SignIn />;
  if (!user) return <Waiting />;
  if (!may("view")) return <NoRole user={user} />;
  return (
    <Router base={base()}>
      <Workspace />
    </Router>
  );
}
