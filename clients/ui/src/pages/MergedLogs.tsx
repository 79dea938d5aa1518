import type { ReactElement } from "react";
import { useParameter } from "../app/location";
import { Logs } from "../components/Logs";
import { Page } from "../components/Page";
import { Boundary } from "../components/states";
import { count } from "../model/format";

/** The logs of the containers or services that the URL names. */
export function MergedLogs(): ReactElement {
  const targets = useParameter("target")[0].split(" ").filter(Boolean);
  return (
    <Page
      title={targets.length > 0 ? `Logs of ${count(targets.length, "container")}` : "Logs of all containers"}
    >
      <Boundary>
        <Logs name="containers" source={targets.length > 0 ? { target: targets } : {}} />
      </Boundary>
    </Page>
  );
}
