// Streams of the API, over WebSocket, because a browser opens only six HTTP connections to a server.

import { target, type Query } from "./client";
import { environment, session } from "./session";

const maxInput = 32 * 1024;

export interface StreamHandlers {
  /** `unreachable` names the nodes whose part of the stream is missing. */
  onOpen?: (unreachable: string[]) => void;
  /** If it returns a promise, the server sends only a limited amount more until that settles. */
  onData: (bytes: Uint8Array) => unknown;
  /** `error` is empty if the stream has ended properly. */
  onEnd: (error: string) => void;
}

export interface Stream {
  write: (bytes: Uint8Array<ArrayBuffer>) => void;
  /** Ends the stream without a call of onEnd. */
  close: () => void;
}

export function openStream(route: string, query: Query, handlers: StreamHandlers): Stream {
  const stream = target(route, { ...query, environment: environment.get() });
  const url = `${location.origin.replace("http", "ws")}/drover/ws${stream}`;
  const socket = new WebSocket(url, ["drover.v1", ...(session() ? [`drover.session.${session()}`] : [])]);
  socket.binaryType = "arraybuffer";
  let error = "The WebSocket could not be opened. droverd may be down, or a proxy may block WebSockets.";
  let isRejected = false;
  socket.onmessage = ({ data }: MessageEvent<string | ArrayBuffer>) => {
    if (typeof data !== "string") {
      void Promise.resolve(handlers.onData(new Uint8Array(data))).then(() => {
        if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ Ack: data.byteLength }));
      });
      return;
    }
    const head = JSON.parse(data) as { Status: number; Message: string; Unreachable?: string[] };
    isRejected = head.Status >= 400;
    error = isRejected ? head.Message : "The connection was lost.";
    if (!isRejected) handlers.onOpen?.(head.Unreachable ?? []);
  };
  socket.onclose = ({ code }) => handlers.onEnd(code === 1000 && !isRejected ? "" : error);
  return {
    write(bytes) {
      for (let at = 0; at < bytes.length && socket.readyState === WebSocket.OPEN; at += maxInput)
        socket.send(bytes.subarray(at, at + maxInput));
    },
    close() {
      socket.onmessage = socket.onclose = null;
      // Browsers log an error for a socket that is closed while it connects.
      if (socket.readyState === WebSocket.CONNECTING) socket.onopen = () => socket.close();
      else socket.close();
    },
  };
}
