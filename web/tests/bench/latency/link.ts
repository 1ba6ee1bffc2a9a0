// SPDX-License-Identifier: AGPL-3.0-or-later
// A TCP relay for HTTP/1.1 that puts all of a browser's connections on one slow link.
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

export interface Shape {
  roundTripMs: number;
  /** In each direction. */
  mbps: number;
}

export const lan: Shape = { roundTripMs: 0, mbps: 1000 };

const packetBytes = 1460;
/** The relay stops reading from a socket when this much waits for the link. */
const backlogBytes = 256 * 1024;

/** One direction of one connection. */
interface Flow {
  waiting: Buffer[];
  /** False while the receiver takes nothing. */
  isOpen(): boolean;
  sent(bytes: number): void;
  deliver(bytes: Buffer): void;
}

/** One direction of the link. Flows take turns, so a short response does not wait for a long one. */
class Direction {
  shape = lan;
  readonly #turns = new Set<Flow>();
  readonly #travelling: { at: number; arrive: () => void }[] = [];
  #freeAt = 0;
  #timer: NodeJS.Timeout | undefined;

  /** Call when a flow has new bytes, or has opened. */
  wake(flow: Flow): void {
    if (this.#turns.size === 0) this.#freeAt = Math.max(this.#freeAt, performance.now());
    this.#turns.add(flow);
    this.#run();
  }

  /** Runs `arrive` when a packet sent now would, after those before it. */
  signal(arrive: () => void): void {
    this.#travelling.push({ at: Math.max(this.#freeAt, performance.now()) + this.shape.roundTripMs / 2, arrive });
    queueMicrotask(() => this.#run());
  }

  /** The link's clock does not wait for a late timer, so the rate holds on a busy machine. */
  #run(): void {
    const now = performance.now();
    const bytesPerMs = this.shape.mbps * 125;
    for (const flow of this.#turns) {
      if (this.#freeAt > now) break;
      this.#turns.delete(flow);
      if (flow.waiting.length === 0 || !flow.isOpen()) continue;
      const bytes = flow.waiting[0].subarray(0, Math.max(packetBytes, bytesPerMs));
      flow.waiting[0] = flow.waiting[0].subarray(bytes.length);
      if (flow.waiting[0].length === 0) flow.waiting.shift();
      this.#freeAt += bytes.length / bytesPerMs;
      this.#travelling.push({ at: this.#freeAt + this.shape.roundTripMs / 2, arrive: () => flow.deliver(bytes) });
      flow.sent(bytes.length);
      if (flow.waiting.length > 0) this.#turns.add(flow);
    }
    // Timers count whole milliseconds.
    while (this.#travelling[0]?.at < now + 0.5) this.#travelling.shift()!.arrive();
    const next = Math.min(this.#travelling[0]?.at ?? Infinity, this.#turns.size > 0 ? this.#freeAt : Infinity);
    clearTimeout(this.#timer);
    if (next < Infinity) this.#timer = setTimeout(() => this.#run(), Math.max(1, next - now));
  }
}

/** A request and its response. Times are `Date.now()`. */
export interface Exchange {
  /** Counted from 1. */
  connection: number;
  path: string;
  /** When the request reached the server. */
  at: number;
  /** Of the response, as far as the link has carried it. */
  bytes: number;
  lastByteAt?: number;
}

export class Link {
  static readonly host = '127.0.0.2';
  exchanges: Exchange[] = [];
  readonly #up = new Direction();
  readonly #down = new Direction();
  readonly #clients = new Set<Socket>();
  readonly #server = createServer({ noDelay: true }, (client) => this.#accept(client));
  #connections = 0;

  /** `portFor` names the port of 127.0.0.1 that serves a path. With TLS, a connection is one exchange without a path. */
  constructor(
    private readonly portFor: (path: string) => number,
    private readonly isTls = false,
  ) {}

  async listen(port: number): Promise<void> {
    await once(this.#server.listen(port, Link.host), 'listening');
  }

  /** Closes all connections, and forgets their requests. */
  reset(shape: Shape): void {
    for (const client of this.#clients) client.destroy();
    this.#up.shape = this.#down.shape = shape;
    this.exchanges = [];
  }

  close(): void {
    this.reset(lan);
    this.#server.close();
  }

  #accept(client: Socket): void {
    const connection = (this.#connections += 1);
    // Plain HTTP is charged for the handshake of TLS 1.3 too.
    const handshakeRoundTrips = this.isTls ? 1 : 2;
    const readyAt = performance.now() + handshakeRoundTrips * this.#up.shape.roundTripMs;
    const servers = new Map<number, Socket>();
    let server: Socket | undefined;
    let exchange: Exchange | undefined;
    let backlog = 0;
    let hasEnded = false;

    const endIfDrained = () => hasEnded && backlog === 0 && this.#down.signal(() => client.end());
    const down: Flow = {
      waiting: [],
      isOpen: () => client.destroyed || !client.writableNeedDrain,
      sent: (bytes) => {
        backlog -= bytes;
        exchange!.bytes += bytes;
        exchange!.lastByteAt = Date.now();
        if (backlog < backlogBytes) server!.resume();
        endIfDrained();
      },
      deliver: (bytes) => client.writable && client.write(bytes),
    };
    const open = (port: number) => {
      const socket = connect({ host: '127.0.0.1', port, noDelay: true });
      socket.on('data', (bytes: Buffer) => {
        down.waiting.push(bytes);
        backlog += bytes.length;
        if (backlog >= backlogBytes) socket.pause();
        this.#down.wake(down);
      });
      socket.on('error', () => {});
      socket.on('close', () => {
        hasEnded = true;
        endIfDrained();
      });
      return socket;
    };
    const up: Flow = {
      waiting: [],
      isOpen: () => performance.now() >= readyAt,
      sent: () => {},
      // Browsers do not pipeline, so a request starts a packet and all that comes back answers it.
      deliver: (bytes) => {
        const request = /^[A-Z]+ (\/\S*) HTTP\/1\.1\r\n/.exec(bytes.toString('latin1', 0, packetBytes));
        if (this.isTls ? !server : request) {
          const path = request?.[1] ?? '';
          this.exchanges.push((exchange = { connection, path, at: Date.now(), bytes: 0 }));
          const port = this.portFor(path);
          servers.set(port, (server = servers.get(port) ?? open(port)));
        }
        server?.write(bytes);
      },
    };
    const wakeWhenReady = () =>
      up.isOpen() ? this.#up.wake(up) : setTimeout(wakeWhenReady, Math.max(1, readyAt - performance.now()));

    this.#clients.add(client);
    client.on('data', (bytes: Buffer) => {
      up.waiting.push(bytes);
      wakeWhenReady();
    });
    client.on('drain', () => this.#down.wake(down));
    client.on('error', () => {});
    // An aborted response uses the link until the server hears of it.
    client.on('close', () => {
      this.#clients.delete(client);
      up.waiting = [];
      this.#up.signal(() => {
        down.waiting = [];
        for (const socket of servers.values()) socket.destroy();
      });
    });
  }
}
