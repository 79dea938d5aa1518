import { useVirtualizer } from "@tanstack/react-virtual";
import Anser from "anser";
import { ArrowDown, Download, Search } from "lucide-react";
import {
  memo,
  useDeferredValue,
  useLayoutEffect,
  useMemo,
  useState,
  type ReactElement,
  type ReactNode,
} from "react";
import { may } from "../api/identity";
import { saveFile } from "../api/operations";
import { useParameter } from "../app/location";
import { count, shortName } from "../model/format";
import { indentedJson, matchingLines, type LogLine } from "../model/logs";
import { Check, Choice } from "./buttons";
import { Empty, Failure, Partial, Skeleton } from "./states";
import { useDebounced } from "./useDebounced";
import { maxLines, useLogs, type LogSource } from "./useLogs";
import "../styles/logs.css";

const ranges: Record<string, number> = { Recent: 0, "15m": 900, "1h": 3600, "24h": 86_400 };
const maxShownLength = 4000;
const contextLines = 3;
const searchDelay = 400;
const timeFormat = new Intl.DateTimeFormat([], { timeStyle: "medium", hourCycle: "h23" });

function sourceColor(source: string): number {
  return [...source].reduce((sum, character) => sum + character.charCodeAt(0), 0) % 5;
}

interface Searched {
  text: string;
  /** In lower case. */
  wanted: string;
}

function Marked({ text, wanted }: Searched): ReactNode {
  if (!wanted) return text;
  const pattern = new RegExp(`(${wanted.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&")})`, "i");
  return text.split(pattern).map((part, index) => (index % 2 ? <mark key={index}>{part}</mark> : part));
}

function Colored({ text, wanted }: Searched): ReactElement {
  if (!text.includes("\x1b")) return <Marked text={text} wanted={wanted} />;
  return (
    <>
      {Anser.ansiToJson(text, { use_classes: true, remove_empty: true }).map(
        ({ content, fg, decorations }, index) => (
          <span
            key={index}
            className={[fg?.replace("bright-", ""), ...decorations.filter((each) => each === "bold")].join(
              " ",
            )}
          >
            <Marked text={content} wanted={wanted} />
          </span>
        ),
      )}
    </>
  );
}

const Line = memo(function Line({
  line,
  showsSource,
  wanted,
}: {
  line: LogLine;
  wanted: string;
  showsSource: boolean;
}): ReactElement {
  const [isExpanded, setExpanded] = useState(false);
  const json = indentedJson(line.text);
  const time = Date.parse(line.time);
  const text = line.text.length > maxShownLength ? `${line.text.slice(0, maxShownLength)}…` : line.text;
  const source = shortName(line.source);
  return (
    <>
      <time title={line.time}>{time ? timeFormat.format(time) : ""}</time>
      {showsSource && (
        <span className={`source source-${sourceColor(source)}`} title={line.source}>
          {source}
        </span>
      )}
      {json ? (
        <button
          type="button"
          className="text"
          aria-expanded={isExpanded}
          onClick={() => setExpanded(!isExpanded)}
        >
          <Marked text={isExpanded ? json : text} wanted={wanted} />
        </button>
      ) : (
        <span className="text">
          <Colored text={text} wanted={wanted} />
        </span>
      )}
    </>
  );
});

export interface LogViewProps {
  name: string;
  source: LogSource;
  showsSource?: boolean;
}

export default function LogView({ name, source, showsSource = true }: LogViewProps): ReactElement {
  const [range, setRange] = useParameter("since", "Recent");
  const [search, setSearch] = useParameter("search");
  const [wraps, setWraps] = useState(false);
  const [hasContext, setHasContext] = useState(false);
  const [attempt, setAttempt] = useState(0);
  // The lines stand still while the user reads earlier ones.
  const [held, setHeld] = useState<LogLine[]>();
  const [scroller, setScroller] = useState<HTMLDivElement | null>(null);
  const [previous, setPrevious] = useParameter("previous");
  const wanted = useDeferredValue(search.toLowerCase());
  const searched = useDebounced(wanted, searchDelay);
  const logs = useLogs(source, ranges[range] ?? 0, attempt, previous ? searched : undefined);
  const all = held ?? logs.lines;
  const lines = useMemo(
    () => matchingLines(all, wanted, hasContext ? contextLines : 0),
    [all, wanted, hasContext],
  );
  const virtualizer = useVirtualizer({
    count: lines.length,
    getScrollElement: () => scroller,
    estimateSize: () => 20,
    overscan: 10,
  });
  const height = virtualizer.getTotalSize();
  useLayoutEffect(() => {
    if (!held) scroller?.scrollTo({ top: scroller.scrollHeight });
  }, [scroller, held, lines, height]);

  const download = () =>
    saveFile(
      `${name}.log`,
      new Blob(lines.map((line) => `${[line.time, line.source, line.text].filter(Boolean).join(" ")}\n`)),
    );
  const onScroll = () => {
    if (!scroller) return;
    const isAtEnd = scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight < 30;
    setHeld(isAtEnd ? undefined : all);
  };
  return (
    <div className="logs">
      <div className="toolbar">
        <label className="search">
          <Search aria-hidden />
          <input
            type="search"
            aria-label="Search the logs"
            placeholder="Search"
            value={search}
            onChange={(event) => setSearch(event.target.value)}
          />
        </label>
        <Choice
          label="Time range"
          options={Object.keys(ranges)}
          value={range}
          onChange={(value) => {
            setHeld(undefined);
            setRange(value);
          }}
        />
        {typeof source !== "string" && (
          <Check
            label="Previous"
            isOn={!!previous}
            onChange={(isOn) => {
              setHeld(undefined);
              setPrevious(isOn ? "1" : "");
            }}
          />
        )}
        {wanted && <Check label="Context" isOn={hasContext} onChange={setHasContext} />}
        <Check label="Wrap" isOn={wraps} onChange={setWraps} />
        <span className="spacer" />
        <span className="muted">
          {(all.length >= maxLines && !wanted ? "Newest " : "") + count(lines.length, "line")}
        </span>
        <button type="button" className="icon" aria-label="Download these lines" onClick={download}>
          <Download />
        </button>
      </div>
      <Partial nodes={logs.unreachable} what="logs" />
      {logs.error && (
        <Failure error={logs.error} retry={() => setAttempt(attempt + 1)} retryLabel="Reconnect" />
      )}
      {logs.state === "opening" && <Skeleton />}
      {logs.state !== "opening" && lines.length === 0 && (
        <Empty
          text={
            all.length > 0
              ? `No line contains “${search}”.`
              : `There is no output in this time range.${may("admin") ? "" : " Only admins can see the output of protected containers."}`
          }
        />
      )}
      <div
        ref={setScroller}
        className={wraps ? "log wraps" : "log"}
        role="log"
        aria-live="off"
        aria-label={`Logs of ${name}`}
        tabIndex={0}
        onScroll={onScroll}
      >
        <div style={{ height }}>
          {virtualizer.getVirtualItems().map(({ index, start }) => {
            const line = lines[index] as LogLine;
            return (
              <div
                key={line.number}
                ref={virtualizer.measureElement}
                data-index={index}
                className={line.isMark ? "line event" : line.isStderr ? "line stderr" : "line"}
                style={{ top: start }}
              >
                <Line line={line} showsSource={showsSource} wanted={wanted} />
              </div>
            );
          })}
        </div>
      </div>
      {held && (
        <button type="button" className="button follow" onClick={() => setHeld(undefined)}>
          <ArrowDown /> Follow
        </button>
      )}
    </div>
  );
}
