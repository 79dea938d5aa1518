// Decoders for streams that arrive in pieces of any size.

/** Splits a stream of UTF-8 into lines, and drops empty ones. */
export class LineSplitter {
  private readonly decoder = new TextDecoder();
  private rest = "";

  push(bytes: Uint8Array): string[] {
    const lines = (this.rest + this.decoder.decode(bytes, { stream: true })).split(/\r?\n/);
    this.rest = lines.pop() ?? "";
    return lines.filter(Boolean);
  }
}

export interface Frame {
  isStderr: boolean;
  bytes: Uint8Array;
}

const headerSize = 8;

/** Splits Docker's multiplexed format: a stream number, three zero bytes, a length, and the payload. */
export class Demultiplexer {
  private rest = new Uint8Array();

  push(bytes: Uint8Array): Frame[] {
    const all = new Uint8Array(this.rest.length + bytes.length);
    all.set(this.rest);
    all.set(bytes, this.rest.length);
    const view = new DataView(all.buffer);
    const frames: Frame[] = [];
    let at = 0;
    while (at + headerSize <= all.length) {
      const end = at + headerSize + view.getUint32(at + 4);
      if (end > all.length) break;
      frames.push({ isStderr: all[at] === 2, bytes: all.subarray(at + headerSize, end) });
      at = end;
    }
    this.rest = all.slice(at);
    return frames;
  }
}
