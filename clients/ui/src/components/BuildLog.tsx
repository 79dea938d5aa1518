import { useLayoutEffect, useRef, useState, type ReactElement } from "react";
import { useBuildLog } from "../api/builds";
import type { Build } from "../api/drover";
import { isRunning } from "../model/builds";
import { Failure } from "./states";
import { None } from "./values";
import "../styles/apps.css";

interface Props {
  stack: string;
  build: Build;
}

function Output({ stack, build, retry }: Props & { retry: () => void }): ReactElement {
  const { text, error } = useBuildLog(stack, build);
  const view = useRef<HTMLPreElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) view.current?.scrollTo({ top: view.current.scrollHeight });
  }, [text]);
  const isAwaited = text === undefined || isRunning(build);
  return (
    <>
      {error !== undefined && <Failure error={error} retry={retry} />}
      {(text || error === undefined) && (
        <pre
          ref={view}
          className="build-log"
          role="group"
          aria-label="Build log"
          tabIndex={0}
          onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
            isAtEnd.current = scrollHeight - scrollTop - clientHeight < 20;
          }}
        >
          {text || <None>{isAwaited ? "Waiting for output" : "The build has no output."}</None>}
        </pre>
      )}
    </>
  );
}

/** Needs the permission "operate". The log starts again if another node takes over the build. */
export function BuildLog({ stack, build }: Props): ReactElement {
  const [attempt, setAttempt] = useState(0);
  const key = `${build.ID} ${build.Node} ${attempt}`;
  if (!build.Node)
    return <None>{isRunning(build) ? "Waiting for a builder" : "The build has no output."}</None>;
  return <Output key={key} stack={stack} build={build} retry={() => setAttempt(attempt + 1)} />;
}
