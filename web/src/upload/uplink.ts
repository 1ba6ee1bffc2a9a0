// SPDX-License-Identifier: AGPL-3.0-or-later
// Uploading through a proxy that limits how long a request may take (Traefik: 60 s) or its size (Cloudflare: 100 MB).
import { ApiError } from '../api/client';
import { bytes } from '../format';
import { t } from '../i18n/index.svelte';
import { Explained } from '../ui/attempt';
import { worthRetry } from './send';

export const attempts = 4;
/** A request that fails sooner has met an outage, not a time limit. */
const limitMinMs = 2000;
/** By how much the durations of two requests may differ that the same limit has ended. */
const tolerance = 0.2;

/** A file cannot pass the proxy even alone. */
export class ProxyLimit extends Explained {}

/** A node's own errors have a code. */
const isFromProxy = ({ code, unreachable }: ApiError): boolean => unreachable || code.startsWith('http_');
const mayBeTimeout = ({ status, unreachable }: ApiError): boolean =>
  unreachable || [408, 499, 502, 504, 524].includes(status);

export interface Job<T> {
  size: number;
  signal: AbortSignal;
  /** The best first. */
  nodes: () => Promise<string[]>;
  send: (node: string, onprogress: (bytes: number) => void) => Promise<T>;
  /** For errors beyond those of worthRetry(). */
  canRetry: (error: ApiError) => boolean;
  pause: (attempt: number) => Promise<unknown>;
}

interface Failure {
  error: ApiError;
  ms: number;
  sent: number;
  /** Another request used the link meanwhile. */
  shared: boolean;
}

/** A proxy that has taken the whole body answers 502 or 504 for a node that is down. */
const wasCutShort = ({ error, sent }: Failure, size: number): boolean =>
  isFromProxy(error) && ([408, 499].includes(error.status) || (sent > 0 && sent < size));

/** The link that uploads share. Once one has timed out beside others, they take turns, so that each is over sooner. */
export class Uplink {
  readonly #running = new Set<{ shared: boolean }>();
  readonly #waiting: (() => void)[] = [];
  #oneAtATime = false;

  /** To the best node; to the next when it cannot, and after a pause to the first again. */
  async send<T>(job: Job<T>): Promise<T> {
    /** By node: how long its last request took, if that was cut short. */
    const cuts = new Map<string, number>();
    for (let attempt = 0; ;) {
      const nodes = await job.nodes();
      const node = nodes[attempt % nodes.length];
      const result = await this.#attempt(job, node);
      if ('value' in result) return result.value;
      const { error, ms, shared } = result;
      if (error.status === 413 && isFromProxy(error))
        throw new ProxyLimit(t('upload.proxy_size', { size: bytes(job.size) }));
      if (!worthRetry(error) && !job.canRetry(error)) throw error;

      const timedOut = mayBeTimeout(error) && ms >= limitMinMs;
      if (timedOut && shared && result.sent > 0) {
        this.#oneAtATime = true;
        continue;
      }
      const before = cuts.get(node) ?? Infinity;
      if (timedOut && wasCutShort(result, job.size)) cuts.set(node, ms);
      else cuts.delete(node);
      if (attempt + 1 >= attempts || (cuts.has(node) && Math.abs(ms - before) < tolerance * ms)) {
        if (cuts.size === 0) throw error;
        throw new ProxyLimit(t('upload.proxy_time', { n: Math.round(Math.max(...cuts.values()) / 1000) }));
      }
      await job.pause(attempt++);
    }
  }

  async #attempt<T>({ send, signal }: Job<T>, node: string): Promise<{ value: T } | Failure> {
    while (this.#oneAtATime && this.#running.size > 0 && !signal.aborted) {
      await new Promise<void>((wake) => {
        this.#waiting.push(wake);
        signal.addEventListener('abort', () => wake(), { once: true });
      });
    }
    signal.throwIfAborted();
    const request = { shared: false, sent: 0 };
    this.#running.add(request);
    if (this.#running.size > 1) for (const one of this.#running) one.shared = true;
    const began = performance.now();
    try {
      return { value: await send(node, (sent) => (request.sent = sent)) };
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return { ...request, error, ms: performance.now() - began };
    } finally {
      this.#running.delete(request);
      for (const wake of this.#waiting.splice(0)) wake();
    }
  }
}
