import { useEffect, type ReactElement, type ReactNode } from "react";
import { useStore } from "../../api/store";
import { toast } from "../../app/toast";
import icon from "../../icon.svg";
import "../../styles/signin.css";

/** The page around everything that is shown without a session or a role. */
export function Frame({ title, children }: { title: string; children: ReactNode }): ReactElement {
  useEffect(() => void (document.title = `${title} · drover`), [title]);
  return (
    <main className="entrance">
      <div className="brand">
        <img src={icon} alt="" /> drover
      </div>
      <div className="entrance-card">
        <h1>{title}</h1>
        {children}
      </div>
      <div className="toast" role="status">
        {useStore(toast)}
      </div>
    </main>
  );
}
