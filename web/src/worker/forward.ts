// SPDX-License-Identifier: AGPL-3.0-or-later
import { whileAlive } from './liveness';
import type { NodeBook } from './node_book';

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** How long a node may take to begin its answer while others could be asked instead; the last one gets more. */
export const firstAnswerMs = 4_000;
export const lastAnswerMs = 35_000;
/** How long a node may be silent before the untried addresses are probed. */
const scoutAfterMs = 2_000;
/** For all other nodes, once one has found a song's nodes offline. */
const secondOpinionMs = 600;
const defaultWaitS = 25;

export interface Ask {
  /** Path and query, the same on every node. */
  path: string;
  method: string;
  headers: Record<string, string>;
  body?: BodyInit;
  signal?: AbortSignal;
  /** Sent to one node only: a node that is slow, fails or drops the connection may still have done the work. */
  once?: boolean;
  /** For work that takes longer than `lastAnswerMs`. */
  timeoutMs?: number;
  /** The node may have to fetch it from slow replicas. Another would do the same, so one that is alive is not left. */
  media?: boolean;
  cache?: RequestCache;
}

export interface Answered {
  node: string;
  response: Response;
  /** Ends the answer's body. */
  abort: () => void;
}

type Check = (response: Response) => boolean;

/** The node lives but cannot serve this: another may. */
const worthAnother = (status: number) => status === 502 || status === 503 || status === 504;

/** From a reverse proxy whose node is down. Traefik then responds with 404. A node's own errors are JSON. */
const isProxyError = ({ status, headers }: Response) =>
  (status === 404 || worthAnother(status)) && !headers.get('Content-Type')?.includes('json');
const needsAnother = (response: Response) => worthAnother(response.status) || isProxyError(response);

/** Whether the node has tried all that may have the song. */
export async function saysSongIsOffline(response: Response): Promise<boolean> {
  if (response.status !== 503) return false;
  const problem = (await response.clone().json().catch(() => null)) as { message_id?: string } | null;
  return problem?.message_id === 'song_node_offline';
}

async function askOne(fetcher: Fetch, node: string, ask: Ask, patienceMs: number): Promise<Answered> {
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = setTimeout(abort, patienceMs);
  ask.signal?.addEventListener('abort', abort, { once: true });
  try {
    const response = await fetcher(node + ask.path, {
      method: ask.method,
      headers: ask.headers,
      body: ask.body,
      cache: ask.cache,
      signal: controller.signal,
      credentials: 'omit',
    });
    return { node, response, abort };
  } finally {
    clearTimeout(timer);
  }
}

async function askWhileAlive(book: NodeBook, fetcher: Fetch, node: string, ask: Ask): Promise<Answered> {
  const controller = new AbortController();
  ask.signal?.addEventListener('abort', () => controller.abort(), { once: true });
  const asking = askOne(fetcher, node, { ...ask, signal: controller.signal }, lastAnswerMs);
  return whileAlive(asking, book, fetcher, node, firstAnswerMs).catch((error: unknown) => {
    controller.abort();
    throw error;
  });
}

const isReachable = (fetcher: Fetch, node: string, { headers, signal }: Ask) =>
  askOne(fetcher, node, { path: '/api/v1/session', method: 'GET', headers, signal }, firstAnswerMs).then(
    ({ response }) => !worthAnother(response.status),
    () => false,
  );

/** Most addresses are in other people's homes and never answer, so trying them in turn would take too long. */
function scout(book: NodeBook, fetcher: Fetch, ask: Ask, asked: ReadonlySet<string>): void {
  const began = performance.now();
  const { Authorization: login } = ask.headers;
  const probe: Ask = { ...ask, headers: login ? { Authorization: login } : {} };
  for (const node of book.takeUntried().filter((url) => !asked.has(url))) {
    void isReachable(fetcher, node, probe).then((works) => works && book.succeeded(node, performance.now() - began));
  }
}

/**
 * Asks one node after the other until one answers well. When none does, the answer of the last that said anything;
 * undefined when none said anything.
 */
export async function askNodes(
  book: NodeBook,
  fetcher: Fetch,
  ask: Ask,
  good: Check = () => true,
): Promise<Answered | undefined> {
  const tried = new Set<string>();
  const timer = setTimeout(() => scout(book, fetcher, ask, tried), scoutAfterMs);
  try {
    return await askInTurn(book, fetcher, ask, good, tried);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * A long poll. The best node gets the poll's waiting time on top of the usual, and its latency is not measured. If it
 * fails, the others are asked to answer at once, so that a dead address does not cost a whole wait.
 */
export async function askWaiting(book: NodeBook, fetcher: Fetch, ask: Ask): Promise<Answered | undefined> {
  const [path, search] = ask.path.split('?');
  const query = new URLSearchParams(search);
  const waitMs = 1000 * Number(query.get('wait') ?? defaultWaitS);
  if (waitMs > 0 && !ask.signal?.aborted) {
    const [node] = book.order();
    const answered = await askOne(fetcher, node, ask, waitMs + firstAnswerMs).catch(() => undefined);
    if (ask.signal?.aborted) return answered;
    if (answered && !needsAnother(answered.response)) return answered;
    answered?.abort();
    book.failed(node);
  }
  query.set('wait', '0');
  return askNodes(book, fetcher, { ...ask, path: `${path}?${query}` });
}

/**
 * The node that found a song's nodes offline may be cut off itself. One that has the song, or reaches a node that
 * does, answers quickly; the others would take seconds to say the same.
 */
async function secondOpinion(fetcher: Fetch, nodes: string[], ask: Ask, good: Check): Promise<Answered | undefined> {
  let found = false;
  const opinions = nodes.map(async (node) => {
    const answered = await askOne(fetcher, node, ask, secondOpinionMs);
    if (answered.response.ok && good(answered.response) && !found) {
      found = true;
      return answered;
    }
    answered.abort();
    throw new Error('not served');
  });
  return Promise.any(opinions).catch(() => undefined);
}

async function askInTurn(
  book: NodeBook,
  fetcher: Fetch,
  ask: Ask,
  good: Check,
  tried: Set<string>,
): Promise<Answered | undefined> {
  let second: Answered | undefined;
  while (!ask.signal?.aborted) {
    const [node, ...rest] = book.order().filter((url) => !tried.has(url));
    if (!node) break;
    tried.add(node);
    const hasNext = rest.length > 0;
    // fetch() does not tell a refused connection from one that broke after the request, so the node is probed first.
    if (ask.once && hasNext && !(await isReachable(fetcher, node, ask))) {
      if (!ask.signal?.aborted) book.failed(node);
      continue;
    }
    const asked = performance.now();
    const { receivedBytes } = book.signsOfLife(node);
    try {
      const answered = await (hasNext && ask.media
        ? askWhileAlive(book, fetcher, node, ask)
        : askOne(fetcher, node, ask, hasNext && !ask.once ? firstAnswerMs : (ask.timeoutMs ?? lastAnswerMs)));
      // A node that is cut off may not know a recent login, and its refusal would sign the listener out.
      if (answered.response.status === 401 && second?.response.status === 503) {
        answered.abort();
        continue;
      }
      if (isProxyError(answered.response)) book.failed(node);
      else book.succeeded(node, performance.now() - asked);
      if ((ask.once || !needsAnother(answered.response)) && good(answered.response)) {
        second?.abort();
        return answered;
      }
      second?.abort();
      second = answered;
      if (ask.media && (await saysSongIsOffline(answered.response))) {
        const other = await secondOpinion(fetcher, book.order().filter((url) => !tried.has(url)), ask, good);
        if (!other) break;
        book.failed(node);
        answered.abort();
        return other;
      }
    } catch {
      // Behind a song that fills the link, a timeout is not the node's fault.
      if (!ask.signal?.aborted && book.signsOfLife(node).receivedBytes === receivedBytes) book.failed(node);
      if (ask.once) break;
    }
  }
  return second;
}
