import { Search } from "lucide-react";
import type { ReactElement } from "react";
import { Link } from "wouter";
import { useAlerts, useInfo, useIsClustered } from "../api/queries";
import icon from "../icon.svg";
import { useSegments } from "./location";
import { pageGroups } from "./pages";

export function Sidebar({
  openPalette,
  onNavigate,
}: {
  openPalette: () => void;
  onNavigate?: () => void;
}): ReactElement {
  const [current] = useSegments();
  const isClustered = useIsClustered();
  const firing = useAlerts().data?.Alerts.filter((each) => each.State === "firing" && !each.Silenced).length;
  const node = useInfo().data?.Name;
  return (
    <nav className="sidebar" aria-label="Pages">
      <div className="brand">
        <img src={icon} alt="" /> drover
      </div>
      <button type="button" className="palette-button" onClick={openPalette}>
        <Search aria-hidden /> Search <kbd>{navigator.userAgent.includes("Mac") ? "⌘K" : "Ctrl K"}</kbd>
      </button>
      {pageGroups.map((group, index) => (
        <ul key={index}>
          {group
            .filter((page) => !page.needsCluster || isClustered !== false)
            .map(({ path, title, icon: Icon }) => (
              <li key={path}>
                <Link
                  href={`/${path}`}
                  aria-current={path === current ? "page" : undefined}
                  onClick={onNavigate}
                >
                  <Icon aria-hidden /> {title}
                  {path === "alerts" && !!firing && <span className="badge">{firing}</span>}
                </Link>
              </li>
            ))}
        </ul>
      ))}
      {node && <p className="muted">Served by {node}</p>}
    </nav>
  );
}
