import { FitAddon } from "@xterm/addon-fit";
import { Terminal as Xterm, type ITheme } from "@xterm/xterm";
import "@xterm/xterm/css/xterm.css";
import { useEffect, useRef, useState, type ReactElement } from "react";
import { messageOf, path, post } from "../api/client";
import { may, refreshIdentity } from "../api/identity";
import { exitCodeOf } from "../api/operations";
import { isSignedOut } from "../api/session";
import { useStore } from "../api/store";
import { openStream, type Stream } from "../api/stream";
import { color, isDark } from "../app/preferences";
import type { Shell } from "../app/shells";

const defaultCommand = ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"];

function themeOf(): ITheme {
  return {
    background: color("surface"),
    foreground: color("text"),
    cursor: color("text"),
    selectionBackground: `${color("accent")}44`,
  };
}

async function endOf(exec: string, shell: Shell, hasInput: boolean, error: string): Promise<string> {
  // The server also ends a shell along with the role that it needs. The banner reports a lost connection.
  await refreshIdentity().catch(() => undefined);
  if (isSignedOut.get() || !may("deploy")) return "Your access has ended.";
  if (error) return error;
  const code = await exitCodeOf(exec);
  if (!hasInput && !shell.command && (code === 126 || code === 127))
    return "The shell did not start. The image may have neither bash nor sh.";
  return `The command exited with status ${code ?? "unknown"}.`;
}

/** Connects the terminal to a new process. Returns a function that disconnects it. */
function attach(terminal: Xterm, shell: Shell, onEnd: (message: string) => void): () => void {
  let stream: Stream | undefined;
  let isDetached = false;
  let hasInput = false;
  const start = async () => {
    const streams = { AttachStdin: true, AttachStdout: true, AttachStderr: true, Tty: true };
    const body = {
      ...streams,
      Cmd: shell.command ?? defaultCommand,
      User: shell.user,
      Env: ["TERM=xterm-256color"],
    };
    const { Id } = await post<{ Id: string }>(path`/containers/${shell.container}/exec`, { body });
    if (isDetached) return;
    // A resize fails only if the process has ended, which the stream reports.
    const resize = () =>
      stream &&
      void post(path`/exec/${Id}/resize`, { query: { h: terminal.rows, w: terminal.cols } }).catch(
        () => undefined,
      );
    stream = openStream(
      path`/exec/${Id}/start`,
      { tty: 1 },
      {
        onOpen() {
          resize();
          terminal.onResize(resize);
          terminal.onData((text) => {
            hasInput = true;
            stream?.write(new TextEncoder().encode(text));
          });
        },
        onData: (bytes) => new Promise<void>((resolve) => terminal.write(bytes, resolve)),
        onEnd(error) {
          stream = undefined;
          void endOf(Id, shell, hasInput, error).catch(messageOf).then(onEnd);
        },
      },
    );
  };
  start().catch((error: unknown) => onEnd(messageOf(error)));
  return () => {
    isDetached = true;
    stream?.close();
  };
}

export default function Terminal({ shell, isActive }: { shell: Shell; isActive: boolean }): ReactElement {
  const parent = useRef<HTMLDivElement>(null);
  const terminal = useRef<Xterm>(null);
  const [end, setEnd] = useState("");
  const [attempt, setAttempt] = useState(0);
  const dark = useStore(isDark);
  useEffect(() => {
    if (!parent.current) return;
    const xterm = new Xterm({
      fontFamily: color("mono"),
      fontSize: 12,
      lineHeight: 1.25,
      minimumContrastRatio: 4.5,
      scrollback: 5000,
    });
    const fit = new FitAddon();
    xterm.loadAddon(fit);
    xterm.open(parent.current);
    // Tab belongs to the shell, so Shift+Tab is the keyboard's way out.
    xterm.attachCustomKeyEventHandler((event) => !(event.key === "Tab" && event.shiftKey));
    const observer = new ResizeObserver(([entry]) => entry?.contentRect.height && fit.fit());
    observer.observe(parent.current);
    terminal.current = xterm;
    const detach = attach(xterm, shell, setEnd);
    return () => {
      detach();
      observer.disconnect();
      xterm.dispose();
    };
  }, [shell, attempt]);
  useEffect(() => {
    if (terminal.current) terminal.current.options.theme = themeOf();
    if (isActive) terminal.current?.focus();
  }, [dark, isActive, attempt]);
  const restart = () => {
    setEnd("");
    setAttempt(attempt + 1);
  };
  return (
    <div className="terminal-pane" hidden={!isActive}>
      <div ref={parent} className="terminal-screen" />
      {end && (
        <div className="toolbar" role="status">
          {end}
          <button type="button" className="button" onClick={restart}>
            Start again
          </button>
        </div>
      )}
    </div>
  );
}
