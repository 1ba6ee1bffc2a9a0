// SPDX-License-Identifier: AGPL-3.0-or-later
/// <reference lib="webworker" />
// The middleware of the browser: pages ask their own origin, and this worker finds a node that answers. It also keeps
// the page itself, and the songs kept by the listener, for the time when no node can be reached.
import type { Network } from '../api/types';
import { setSetting, setting } from '../storage/database';
import { keptAudio, keptCover, keptDetails } from '../storage/kept';
import { askNodes, askWaiting, type Ask, type Fetch } from './forward';
import type { FromWorker, ToWorker } from './messages';
import { addressesIn, NodeBook } from './node_book';
import { answerFrom } from './range';
import { relay } from './relay';

declare const __SHELL__: string[];
declare const __EDITION__: string;

const worker = self as unknown as ServiceWorkerGlobalScope;
const shellCache = `kadenza-shell-${__EDITION__}`;
const learnEveryMs = 30_000;

/** "" or the path prefix of a reverse proxy. */
const basePath = worker.location.pathname.replace(/\/[^/]*$/, '');
const book = new NodeBook(worker.location.origin + basePath);
const fetcher: Fetch = (url, init) => fetch(url, init);

/** What is remembered from before this worker was started; browsers stop workers whenever they like. */
let token = '';
let offlineMode = false;
async function remember(): Promise<void> {
  token = (await setting('session'))?.token ?? '';
  offlineMode = token !== '' && ((await setting('offlineMode')) ?? false);
  if (offlineMode || !token) waitingPoll?.abort();
  book.learn((await setting('nodes')) ?? []);
}
let remembering: Promise<void> | undefined;
const remembered = () => (remembering ??= remember());

async function tell(message: FromWorker): Promise<void> {
  for (const client of await worker.clients.matchAll({ type: 'window' })) client.postMessage(message);
}

async function tellNodes(asker: ExtendableMessageEvent['source']): Promise<void> {
  await remembered();
  asker?.postMessage({ type: 'nodes', urls: book.order() } satisfies FromWorker);
}

// ---- the page

async function keepShell(): Promise<void> {
  const cache = await caches.open(shellCache);
  await cache.addAll(__SHELL__.map((file) => new Request(basePath + file, { cache: 'no-cache' })));
}

async function dropOldShells(): Promise<void> {
  const names = await caches.keys();
  const old = names.filter((name) => name.startsWith('kadenza-shell-') && name !== shellCache);
  await Promise.all(old.map((name) => caches.delete(name)));
}

async function shell(request: Request): Promise<Response> {
  const cache = await caches.open(shellCache);
  const key = request.mode === 'navigate' ? `${basePath}/index.html` : request;
  return (await cache.match(key, { ignoreSearch: true })) ?? fetch(request);
}

// ---- the nodes

let learntAt = -Infinity;

/** Asks now and then who else is there, and whether those that failed are back. */
async function learn(): Promise<void> {
  await remembered();
  // An attempt before the sign-in would be refused, and leave a new listener without failover until the next.
  if (!token || offlineMode || performance.now() - learntAt < learnEveryMs) return;
  learntAt = performance.now();
  const answered = await askNodes(book, fetcher, { path: '/api/v1/network', method: 'GET', headers: authorised({}) });
  if (answered?.response.ok) await take((await answered.response.json()) as Network);
}

async function take(network: Network): Promise<void> {
  book.update(addressesIn(network));
  await setSetting('nodes', book.remembered());
}

function probe(): void {
  for (const node of book.dueForProbe()) {
    const asked = performance.now();
    fetch(`${node}/healthz`, { mode: 'no-cors', cache: 'no-store' }).then(
      () => book.succeeded(node, performance.now() - asked),
      () => book.failed(node),
    );
  }
}

function authorised(headers: Record<string, string>): Record<string, string> {
  return token ? { Authorization: `Bearer ${token}`, ...headers } : headers;
}

/** Covers sending the file. Chromium ends a worker's request after five minutes. */
const importTimeoutMs = 280_000;

const forwardedFields = ['Authorization', 'Content-Type', 'Accept', 'Range', 'If-Range', 'If-None-Match', 'Prefer'];

const sessionPaths = /^\/api\/v1\/(listening\/|me\/devices\/|songs\/lookup$)/;

/** These call every member, so a slow response does not mean that the node has failed. */
const slowPaths = /^\/api\/v1\/(doctor|health|safety|folders(\/[^/]+\/changes)?)$/;

/** The node may have to wait for replicas or for a public service. */
const mediaPaths = /\/(audio|transcode|cover|picture|fetched-(lyrics|info|picture))$/;

/** A session's commands carry ids. `attach` waits for another device, which must not count as the node's silence. */
function isRepeatable(path: string, body: ArrayBuffer): boolean {
  if (path.endsWith('/commands')) return (JSON.parse(new TextDecoder().decode(body)) as { action: string }).action !== 'attach';
  return path.startsWith('/api/v1/session') || sessionPaths.test(path);
}

async function askOf(request: Request): Promise<Ask> {
  const { pathname, search } = new URL(request.url);
  const path = pathname.slice(basePath.length);
  const headers: Record<string, string> = {};
  for (const name of forwardedFields) {
    const value = request.headers.get(name);
    if (value !== null) headers[name] = value;
  }
  const hasBody = request.method !== 'GET' && request.method !== 'HEAD';
  const body = hasBody ? await request.arrayBuffer() : undefined;
  return {
    path: path + search,
    once: (body && !isRepeatable(path, body)) || slowPaths.test(path),
    timeoutMs: path === '/api/v1/me/import' ? importTimeoutMs : undefined,
    media: mediaPaths.test(path) && !hasBody,
    cache: request.cache === 'no-store' ? request.cache : undefined,
    method: request.method,
    headers: authorised(headers),
    body,
    signal: request.signal,
  };
}

// ---- requests

async function audio(request: Request, id: string): Promise<Response> {
  const kept = await keptAudio(id);
  if (kept) {
    void tell({ type: 'source', song: id, node: 'kept' });
    const type = kept.headers.get('Content-Type') ?? 'application/octet-stream';
    return answerFrom(await kept.blob(), type, request.headers.get('Range'));
  }
  return relayed(request, id);
}

async function relayed(request: Request, id: string): Promise<Response> {
  if (offlineMode) return Response.error();
  const onSource = (node: string) => void tell({ type: 'source', song: id, node });
  return (await relay(book, fetcher, await askOf(request), { onSource })) ?? Response.error();
}

async function cover(request: Request, id: string): Promise<Response> {
  // A download that renews the cover asks with "reload".
  const kept = request.cache === 'reload' ? undefined : await keptCover(id);
  const version = new URL(request.url).searchParams.get('v');
  if (kept && (!version || version === ((await keptDetails(id))?.coverHash ?? version))) return kept;
  const answered = offlineMode ? undefined : await askNodes(book, fetcher, await askOf(request));
  return answered?.response ?? kept ?? Response.error();
}

async function api(request: Request): Promise<Response> {
  const ask = await askOf(request);
  const answered = await askNodes(book, fetcher, ask);
  if (!answered) return Response.error();
  if (ask.path === '/api/v1/network' && answered.response.ok) void answered.response.clone().json().then(take);
  return answered.response;
}

const eventsPath = '/api/v1/me/events';
let waitingPoll: AbortController | undefined;

/** Not every browser tells a worker that the page has aborted a request, so each poll also cancels the last. */
async function poll(request: Request): Promise<Response> {
  waitingPoll?.abort();
  const controller = (waitingPoll = new AbortController());
  request.signal.addEventListener('abort', () => controller.abort());
  const answered = await askWaiting(book, fetcher, { ...(await askOf(request)), signal: controller.signal });
  return answered?.response ?? Response.error();
}

/** Only a node has the seek table, also of a song that has just been downloaded. */
const isSegment = ({ url }: Request) => /[?&]at_(ms|byte)=/.test(url);

async function answer(request: Request, path: string): Promise<Response> {
  await remembered();
  if (!offlineMode) probe();
  if (path === eventsPath) return poll(request);
  if (path.startsWith('/api/v1/me/devices/')) waitingPoll?.abort();
  const song = /^\/api\/v1\/songs\/([a-z2-7]{52})\/(audio|transcode|cover)$/.exec(path);
  if (request.method === 'GET' && song?.[2] === 'audio' && !isSegment(request)) return audio(request, song[1]);
  if (request.method === 'GET' && song && song[2] !== 'cover') return relayed(request, song[1]);
  if (request.method === 'GET' && song?.[2] === 'cover') return cover(request, song[1]);
  return api(request);
}

/**
 * A response from another node would carry that node's URL. The page's policy allows only images of its own origin, and
 * WebKit mutes foreign audio in Web Audio.
 */
const asOwn = (response: Response) => (response.type === 'cors' ? new Response(response.body, response) : response);

/** Uploads go past the worker: it would hide their progress, and hold each file in memory. */
const isUpload = ({ method }: Request, path: string) =>
  ['POST', 'PUT'].includes(method) && ['/api/v1/songs', '/api/v1/uploads/songs', '/api/v1/uploads/images'].includes(path);

/** Downloads bypass it too: when a browser stops the worker, a truncated response can look complete. */
const isDownload = (url: URL) => url.searchParams.has('download');

/** The trash does not fail over: each node has its own cursors, and may empty only its own folders' files. */
const isTrash = (path: string) => path.startsWith('/api/v1/trash');

/** Addresses of the node itself, which are no pages of the player. */
const nodesOwn = ['/ca.pem', '/healthz', '/readyz', '/metrics'];

worker.addEventListener('install', (event) => event.waitUntil(keepShell().then(() => worker.skipWaiting())));
worker.addEventListener('activate', (event) =>
  event.waitUntil(Promise.all([dropOldShells(), worker.clients.claim()])),
);
worker.addEventListener('fetch', (event) => {
  const { request } = event;
  const url = new URL(request.url);
  const pathname = url.pathname.slice(basePath.length);
  if (url.origin !== worker.location.origin || isUpload(request, pathname) || nodesOwn.includes(pathname)) return;
  if (pathname.startsWith('/api/')) {
    if (isDownload(url) || isTrash(pathname)) return;
    const response = answer(request, pathname);
    event.respondWith(['image', 'audio'].includes(request.destination) ? response.then(asOwn) : response);
    // An idle player costs its node nothing but the poll.
    if (pathname !== eventsPath || url.searchParams.has('following')) event.waitUntil(learn().catch(() => {}));
  } else if (request.mode === 'navigate' || __SHELL__.includes(pathname)) {
    event.respondWith(shell(request));
  }
});
worker.addEventListener('message', (event) => {
  const message = event.data as ToWorker;
  if (message.type === 'claim') event.waitUntil(worker.clients.claim());
  if (message.type === 'session') event.waitUntil((remembering = remember()));
  if (message.type === 'nodes') event.waitUntil(tellNodes(event.source));
});
