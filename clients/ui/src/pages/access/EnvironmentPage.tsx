import type { ReactElement } from "react";
import * as actions from "../../actions/access/environments";
import type { Environment } from "../../api/drover";
import { useClusterNodes } from "../../api/queries";
import { ActionButton, ActionMenu } from "../../components/buttons";
import { Body, Missing, Page, Section } from "../../components/Page";
import { Loaded } from "../../components/states";
import { Shape } from "../../components/Status";
import { Facts, Lines, None, Time } from "../../components/values";
import { limitText, riskOf } from "../../model/exceptions";
import { compareText, sentence } from "../../model/format";
import { useAccessList } from "./lists";
import "../../styles/access.css";

function Exceptions({ environment }: { environment: Environment }): ReactElement {
  if (environment.Allow.length === 0)
    return (
      <None>There are none. Members cannot use the hosts' files, devices or networks, or build images.</None>
    );
  return (
    <ul className="exceptions" aria-label="Exceptions">
      {environment.Allow.map((exception) => (
        <li key={exception}>
          <Shape tone="warn" />
          <div>
            <code>{exception}</code>
            <p className="muted">{riskOf(exception)}</p>
          </div>
          <ActionMenu
            label={`Actions for ${exception}`}
            actions={[actions.removeException(environment, exception)]}
          />
        </li>
      ))}
    </ul>
  );
}

function Details({ environment }: { environment: Environment }): ReactElement {
  const { Name, Nodes, Limits, RequireMajority, CreatedAt } = environment;
  const move = actions.moveNodeTo(environment, useClusterNodes() ?? []);
  return (
    <Page
      title={Name}
      primary={actions.editEnvironment(environment)}
      actions={[actions.removeEnvironment(environment)]}
    >
      <Body>
        <Section title="Nodes" controls={move && <ActionButton action={move} />}>
          <Lines lines={Nodes.toSorted(compareText)} empty="It has no nodes, so nothing can run in it." />
        </Section>
        <Section title="Exceptions" controls={<ActionButton action={actions.addException(environment)} />}>
          <Exceptions environment={environment} />
        </Section>
        <Section title="Limits">
          <Facts
            rows={Object.entries(Limits).map(([name, value]) => [sentence(name), limitText(name, value)])}
          />
        </Section>
        <Section title="Details">
          <Facts
            rows={[
              [
                "Without a majority",
                RequireMajority
                  ? "A node refuses users"
                  : "A node keeps serving users, and can miss a revocation",
              ],
              ["Created", <Time value={CreatedAt} never="With the cluster" />],
            ]}
          />
        </Section>
      </Body>
    </Page>
  );
}

export default function EnvironmentPage({ id }: { id: string }): ReactElement {
  return (
    <Loaded query={useAccessList<Environment>("environments")}>
      {(all) => {
        const environment = all.find((each) => each.ID === id || each.Name === id);
        return environment ? <Details environment={environment} /> : <Missing kind="environment" />;
      }}
    </Loaded>
  );
}
