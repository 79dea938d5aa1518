import { ChevronDown, ChevronUp, X } from "lucide-react";
import { lazy, type ReactElement } from "react";
import { useStore } from "../api/store";
import { Boundary } from "../components/states";
import { closeShell, shells, showShell } from "./shells";

const Terminal = lazy(() => import("../components/Terminal"));

export function ShellDrawer(): ReactElement | null {
  const { all, active } = useStore(shells);
  if (all.length === 0) return null;
  const isOpen = active !== undefined;
  return (
    <section className={isOpen ? "drawer open" : "drawer"} aria-label="Shells">
      <div className="drawer-tabs">
        {all.map(({ key, name }) => (
          <span key={key} className="drawer-tab">
            <button type="button" aria-pressed={key === active} onClick={() => showShell(key)}>
              {name}
            </button>
            <button
              type="button"
              className="icon"
              aria-label={`Close the shell of ${name}`}
              onClick={() => closeShell(key)}
            >
              <X />
            </button>
          </span>
        ))}
        <span className="spacer" />
        <button
          type="button"
          className="icon"
          aria-label={isOpen ? "Hide the shells" : "Show the shells"}
          onClick={() => showShell(isOpen ? undefined : all.at(-1)?.key)}
        >
          {isOpen ? <ChevronDown /> : <ChevronUp />}
        </button>
      </div>
      <Boundary>
        {all.map((shell) => (
          <Terminal key={shell.key} shell={shell} isActive={shell.key === active} />
        ))}
      </Boundary>
    </section>
  );
}
