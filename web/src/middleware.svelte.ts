// SPDX-License-Identifier: AGPL-3.0-or-later
import { totals } from './api/client';
import { ownNode } from './base';
import type { FromWorker, ToWorker } from './worker/messages';

/** How long the first start of the worker may take before the page says that it is missing. */
const patienceMs = 10_000;
const longestRetryMs = 600_000;
/** Firefox stops a worker 30 s after its last event, even while it streams a response. */
const keepAliveMs = 10_000;
const replyTimeoutMs = 5_000;

/** The page's end of the service worker: whether it is there, which nodes it knows, where the sound comes from. */
class Middleware {
  /** No worker, so neither failover nor songs for offline: the page was not opened over HTTPS (or localhost). */
  missing = $state(false);
  /** Node or "kept" that the bytes of a song come from, by song. */
  source = $state.raw<{ song: string; node: string } | null>(null);
  #nodes: ((urls: string[]) => void)[] = [];

  /** Starts the worker. The page does not wait for it: until it is there, it asks its own node. */
  start(): void {
    const container = navigator.serviceWorker as ServiceWorkerContainer | undefined;
    this.missing = !container || import.meta.env.DEV;
    if (!container || this.missing) return;
    container.addEventListener('message', (event) => this.#receive(event.data as FromWorker));
    container.addEventListener('controllerchange', () => (this.missing = false));
    setInterval(() => this.#send({ type: 'keep-alive' }), keepAliveMs);
    this.#register(container, patienceMs);
  }

  /** Retries with backoff until the page has a worker. One failed request aborts its installation. */
  #register(container: ServiceWorkerContainer, retryMs: number): void {
    const look = () => (this.missing = container.controller === null);
    // A browser may forbid workers, or not trust the certificate.
    container.register('sw.js', { updateViaCache: 'none' }).then(() => setTimeout(look, patienceMs), look);
    // A page that was loading while the worker activated, or that was force-reloaded, is not controlled by it.
    void container.ready.then(({ active }) => container.controller ?? active?.postMessage({ type: 'claim' } satisfies ToWorker));
    setTimeout(() => container.controller ?? this.#register(container, Math.min(2 * retryMs, longestRetryMs)), retryMs);
  }

  /** The nodes to send uploads to, best first; these do not pass through the worker. */
  async nodes(): Promise<string[]> {
    if (!navigator.serviceWorker?.controller) return [ownNode];
    return new Promise((resolve) => {
      this.#nodes.push(resolve);
      this.#send({ type: 'nodes' });
      setTimeout(() => resolve([ownNode]), replyTimeoutMs);
    });
  }

  /** The URL of a node that responds now, for uploads and downloads. The page's own node may be down. */
  async liveNode(): Promise<string> {
    if (navigator.serviceWorker?.controller) await totals().catch(() => {});
    return (await this.nodes())[0];
  }

  sessionChanged(): void {
    this.#send({ type: 'session' });
  }

  #send(message: ToWorker): void {
    navigator.serviceWorker?.controller?.postMessage(message);
  }

  #receive(message: FromWorker): void {
    if (message.type === 'source') this.source = message;
    if (message.type === 'nodes') for (const resolve of this.#nodes.splice(0)) resolve(message.urls);
  }
}

export const middleware = new Middleware();
