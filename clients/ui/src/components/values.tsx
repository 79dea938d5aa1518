// Single values: times, IDs, commands, ports and meters.

import { Copy } from "lucide-react";
import type { ReactElement, ReactNode } from "react";
import { createStore, useStore } from "../api/store";
import { announce } from "../app/toast";
import { relativeTime, seconds } from "../model/format";

const clock = createStore(0);
setInterval(() => clock.set(clock.get() + 1), 20_000);

export function None({ children = "–" }: { children?: ReactNode }): ReactElement {
  return <span className="muted">{children}</span>;
}

export function Time({ value, never }: { value: string | number | undefined; never?: string }): ReactElement {
  useStore(clock);
  const time = seconds(value);
  if (!time) return <None>{never}</None>;
  const date = new Date(time * 1000);
  return (
    <time dateTime={date.toISOString()} title={date.toLocaleString()}>
      {relativeTime(time, Date.now() / 1000)}
    </time>
  );
}

function copy(text: string): void {
  navigator.clipboard.writeText(text).then(
    () => announce("Copied"),
    () => announce("The browser does not allow copying"),
  );
}

/** Text that shortens in the middle, because the end of an image or an ID tells them apart. */
export function Middle({ text }: { text: string }): ReactElement {
  return (
    <span className="middle mono" title={text}>
      <span>{text.slice(0, -8)}</span>
      <span>{text.slice(-8)}</span>
    </span>
  );
}

export function Copyable({ text, shown = text }: { text: string; shown?: string }): ReactElement {
  return (
    <button
      type="button"
      className="copyable"
      aria-description="Copies this value"
      onClick={() => copy(text)}
    >
      <Middle text={shown} />
    </button>
  );
}

export function CopyButton({ text, label }: { text: string; label: string }): ReactElement {
  return (
    <button type="button" className="icon" aria-label={`Copy the ${label}`} onClick={() => copy(text)}>
      <Copy />
    </button>
  );
}

export function Command({ text, label = "command" }: { text: string; label?: string }): ReactElement {
  return (
    <div className="command">
      <pre tabIndex={0}>{text}</pre>
      <CopyButton text={text} label={label} />
    </div>
  );
}

export interface Published {
  published?: number;
  target: number;
  protocol: string;
  /** Only the node itself can connect. */
  loopback?: string;
}

/** Published ports, as links to the node at `address`. */
export function Ports({ ports, address }: { ports: Published[]; address?: string }): ReactElement {
  const host = address?.includes(":") ? `[${address}]` : (address ?? location.hostname);
  // The engine lists a port once for IPv4 and once for IPv6.
  const distinct = new Map(
    ports.filter((port) => port.published).map((port) => [`${port.published}/${port.protocol}`, port]),
  );
  if (distinct.size === 0) return <None />;
  return (
    <span className="ports">
      {[...distinct].map(([key, { published, target, protocol, loopback }]) =>
        protocol === "tcp" && !loopback ? (
          <a
            key={key}
            href={`${target === 443 ? "https" : "http"}://${host}:${published}`}
            target="_blank"
            rel="noreferrer"
          >
            {published}:{target}
          </a>
        ) : (
          <span key={key}>{`${loopback ? `${loopback}:` : ""}${published}:${target}/${protocol}`}</span>
        ),
      )}
    </span>
  );
}

export interface MeterProps {
  label: string;
  used: number | undefined;
  reserved?: number;
  total: number;
  format: (value: number) => string;
}

/** The bar is the use, and the mark is what containers have reserved. */
export function Meter({ label, used, reserved = 0, total, format }: MeterProps): ReactElement {
  if (used === undefined || total <= 0) return <None />;
  const percent = (value: number) => Math.min(100, Math.round((100 * value) / total));
  const text = `${format(used)} of ${format(total)} used${reserved > 0 ? `, ${format(reserved)} reserved` : ""}`;
  return (
    <span
      className="meter"
      role="meter"
      aria-label={label}
      aria-valuenow={percent(used)}
      aria-valuetext={text}
      title={text}
    >
      <span className="bar">
        <span className={percent(used) >= 90 ? "fill high" : "fill"} style={{ width: `${percent(used)}%` }} />
        {reserved > 0 && <span className="mark" style={{ left: `${percent(reserved)}%` }} />}
      </span>
      {percent(used)}%
    </span>
  );
}

/** Rows whose value is false or undefined are left out. */
export function Facts({ rows }: { rows: [ReactNode, ReactNode][] }): ReactElement {
  return (
    <dl className="facts">
      {rows
        .filter(([, value]) => value !== false && value !== undefined)
        .map(([name, value], index) => (
          <div key={index}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

export function Lines({ lines, empty }: { lines: string[]; empty: string }): ReactElement {
  return lines.length === 0 ? <None>{empty}</None> : <pre className="lines">{lines.join("\n")}</pre>;
}
