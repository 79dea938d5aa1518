// The frame of a page, and of an object in the side panel.

import { Maximize2, Search, X } from "lucide-react";
import { createContext, useContext, useEffect, useRef, type ReactElement, type ReactNode } from "react";
import { Tab, TabList, TabPanel, Tabs } from "react-aria-components";
import { Link } from "wouter";
import type { Action } from "../actions/action";
import { identity, shownEnvironment } from "../api/identity";
import { useKeys } from "../app/keys";
import { linkTo, setParameters, useParameter, useSegments } from "../app/location";
import { sentence } from "../model/format";
import type { State } from "../model/states";
import { ActionButton, ActionMenu, type Actions } from "./buttons";
import { Boundary, Empty } from "./states";
import { Status } from "./Status";

/** The ID of the object, within the side panel. */
export const PanelContext = createContext("");

export function closePanel(): void {
  setParameters({ open: "", tab: "" });
}

function FilterBox({ hint }: { hint: string }): ReactElement {
  const [filter, setFilter] = useParameter("filter");
  const input = useRef<HTMLInputElement>(null);
  useKeys({ "/": () => input.current?.focus() });
  return (
    <label className="search">
      <Search aria-hidden />
      <input
        ref={input}
        type="search"
        aria-label="Filter"
        placeholder={hint}
        value={filter}
        onChange={(event) => setFilter(event.target.value)}
        onKeyDown={(event) => event.key === "Enter" && event.currentTarget.blur()}
      />
    </label>
  );
}

export interface PageProps {
  title: string;
  state?: State;
  /** The placeholder of the filter. The page has none without it. */
  filter?: string;
  controls?: ReactNode;
  /** An element stands for a link to another page. */
  primary?: Action | ReactElement | false;
  actions?: Actions;
  children: ReactNode;
}

export function Page({
  title,
  state,
  filter,
  controls,
  primary,
  actions = [],
  children,
}: PageProps): ReactElement {
  const [page, id] = useSegments();
  const [tab] = useParameter("tab");
  const panel = useContext(PanelContext);
  const Heading = panel ? "h2" : "h1";
  const environment = shownEnvironment();
  useEffect(() => {
    if (!panel) document.title = [title, environment, "drover"].filter(Boolean).join(" · ");
  }, [panel, title, environment]);
  return (
    <div className="page">
      <div className="page-head">
        {id && (
          <Link href={`/${page}`} className="crumb">
            {sentence(page)}
          </Link>
        )}
        <Heading title={title}>{title}</Heading>
        {state && <Status state={state} />}
        <span className="spacer" />
        {controls}
        {filter && <FilterBox hint={filter} />}
        {primary && ("command" in primary ? <ActionButton action={primary} isPrimary={!panel} /> : primary)}
        <ActionMenu actions={actions} />
        {panel && (
          <>
            <Link href={linkTo(page, panel, tab)} className="icon" aria-label="Open as a page">
              <Maximize2 />
            </Link>
            <button type="button" className="icon" aria-label="Close the panel" onClick={closePanel}>
              <X />
            </button>
          </>
        )}
      </div>
      {children}
    </div>
  );
}

export function Missing({ kind }: { kind: string }): ReactElement {
  return (
    <Page title="Not found">
      <Empty text={`This ${kind} does not exist, or has been removed.`} />
    </Page>
  );
}

export function Forbidden({ title }: { title: string }): ReactElement {
  return (
    <Page title={title}>
      <Empty text={`Your role, ${identity.get()?.Role}, does not include this page.`} />
    </Page>
  );
}

/** `parameter` differs for the tabs of a list, which stay while the side panel has its own. */
export function PageTabs({
  tabs,
  parameter = "tab",
}: {
  tabs: Record<string, ReactNode>;
  parameter?: string;
}): ReactElement {
  const idOf = (name: string) => name.toLowerCase().replaceAll(" ", "-");
  const shown = Object.entries(tabs).filter(([, content]) => content);
  const first = idOf(shown[0]?.[0] ?? "");
  const [wanted, setTab] = useParameter(parameter, first);
  const selected = shown.some(([name]) => idOf(name) === wanted) ? wanted : first;
  return (
    <Tabs className="tabs" selectedKey={selected} onSelectionChange={(key) => setTab(String(key))}>
      <TabList className="tab-list" aria-label="Views">
        {shown.map(([name]) => (
          <Tab key={name} id={idOf(name)} className="tab">
            {name}
          </Tab>
        ))}
      </TabList>
      {shown.map(([name, content]) => (
        <TabPanel key={name} id={idOf(name)} className="tab-panel">
          <Boundary>{content}</Boundary>
        </TabPanel>
      ))}
    </Tabs>
  );
}

/** Content that scrolls as a whole. */
export function Body({ children }: { children: ReactNode }): ReactElement {
  return (
    <div className="body" tabIndex={0}>
      {children}
    </div>
  );
}

export function Section({
  title,
  controls,
  children,
}: {
  title: string;
  controls?: ReactNode;
  children: ReactNode;
}): ReactElement {
  const Heading = useContext(PanelContext) ? "h3" : "h2";
  return (
    <section className="section">
      <div className="section-head">
        <Heading>{title}</Heading>
        <span className="spacer" />
        {controls}
      </div>
      {children}
    </section>
  );
}
