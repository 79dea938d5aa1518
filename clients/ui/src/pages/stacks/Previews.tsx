import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Preview, Previews as PreviewList } from "../../api/drover";
import { path } from "../../api/client";
import { useRead } from "../../api/queries";
import { linkTo } from "../../app/location";
import { Body } from "../../components/Page";
import { Empty, Failure, Loaded } from "../../components/states";
import { Status } from "../../components/Status";
import { Time } from "../../components/values";
import { progressState } from "../../model/builds";
import { docker, option } from "../../model/commands";
import { sentence } from "../../model/format";
import { useStackRecords } from "./useStacks";

function Entry({ preview }: { preview: Preview }): ReactElement {
  const { Name, Stack, Ref, ExpiresAt, Error } = preview;
  // A preview has no stack until its first build has succeeded.
  const hasStack = useStackRecords().data?.some((each) => each.Name === Stack);
  return (
    <li aria-label={`Preview ${Name}`}>
      <div>
        <p className="buttons">
          <strong>{hasStack ? <Link href={linkTo("stacks", Stack)}>{Name}</Link> : Name}</strong>
          <Status state={progressState(preview)} />
        </p>
        <small>
          {Ref}
          {ExpiresAt > 0 && (
            <>
              {" "}
              · expires <Time value={ExpiresAt} />
            </>
          )}
        </small>
        {Error && <p className="muted">{sentence(Error)}</p>}
      </div>
    </li>
  );
}

export function Previews({ stack }: { stack: string }): ReactElement {
  return (
    <Loaded query={useRead<PreviewList>("stack", path`/drover/stacks/${stack}/previews`, { every: 5 })}>
      {({ Enabled, Error, Previews: previews }) => (
        <Body>
          {Error && <Failure error={Error} />}
          {previews.length > 0 ? (
            <ul className="revisions">
              {previews.map((each) => (
                <Entry key={each.Ref} preview={each} />
              ))}
            </ul>
          ) : Enabled ? (
            <Empty
              text="Previews are enabled, and no branch has one."
              command={docker("drover stack preview add", stack, option("--ref", "BRANCH"))}
            />
          ) : (
            <Empty
              text="A preview deploys a branch as a stack of its own. Previews are not enabled."
              command={docker("drover stack preview enable", stack, option("--branches", "preview/*"))}
            />
          )}
        </Body>
      )}
    </Loaded>
  );
}
