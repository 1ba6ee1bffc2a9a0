// SPDX-License-Identifier: AGPL-3.0-or-later
// Three browsers on three nodes in one listening session, compared by their audio output. Every link, from browser to
// node and between nodes, takes 200 ms each way, and the second node's clock is 90 s ahead. The tests continue one another.
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';

import { launch } from './browser';
import { Cluster } from './cluster';
import { DelayProxy } from './delay';
import { Account, Listener, whileFrozen } from './listener';
import { until } from './node';
import { fallsSilent, songS, sound, sounds, spread, uploadTimecode } from './timecode';

const toleranceMs = 500;
const steadyMs = 1_000;
/** On a busy machine a player needs several attempts to align. */
const settleMs = 30_000;

const proxy = new DelayProxy();
const cluster = new Cluster((name, rpcPort) => {
  proxy.forward(rpcPort);
  return {
    host: proxy.host,
    args: ['--advertise', `${proxy.host}:${rpcPort}`],
    clockAheadS: name === 'node2' ? 90 : 0,
  };
});
let browsers: Browser[] = [];
let ana: Listener;
let bo: Listener;
let cy: Listener;

beforeAll(async () => {
  browsers = await Promise.all([launch(), launch(), launch()]);
  const nodes = await cluster.grow(3);
  for (const node of nodes) proxy.forward(node.port);
  const [song] = await uploadTimecode(nodes[0]);
  [ana, bo, cy] = await Promise.all(
    ['ana', 'bo', 'cy'].map(async (user, at) =>
      Listener.open(browsers[at], await Account.create(nodes[at], user, nodes[0])),
    ),
  );
  await ana.visit(`/album/${song.album_id}`);
  await ana.tap('Three');
  await ana.invite();
  proxy.delayMs = 200;
});
afterEach(() => expect([ana, bo, cy].flatMap((one) => one.complaints())).toEqual([]));
afterAll(async () => {
  await Promise.all(browsers.map((browser) => browser.close()));
  await cluster.destroy();
  proxy.close();
});

/** Waits until all sound that song, at `fromS` or later, and stay within the tolerance. Resolves to their origin. */
async function inStep(title: string, fromS = 0, listeners = [ana, bo, cy]): Promise<number> {
  await Promise.all(listeners.map(({ page }) => sounds(page, title, fromS)));
  let origins: number[] = [];
  let since = Date.now();
  const steady = async () => {
    const heard = await Promise.all(listeners.map(({ page }) => sound(page)));
    origins = heard.map((one) => (one?.title === title ? one.originMs : NaN));
    if (!(spread(origins) < toleranceMs)) since = Date.now();
    return Date.now() - since > steadyMs;
  };
  await until(`the outputs stay within ${toleranceMs} ms`, steady, settleMs).catch((error: Error) =>
    expect.fail(`${error.message}; the spread is ${spread(origins)} ms`),
  );
  return origins[0];
}

it('keeps the outputs in step after a join, a start, a seek and the end of a song', async () => {
  await Promise.all([bo.join('ana'), cy.join('ana')]);
  await inStep('Three');
  await ana.tap('One');
  await inStep('One');
  await bo.seek(80);
  await inStep('One', 79);
  await cy.seek(songS - 6);
  await inStep('Two');
});

it('goes on without a frozen listener, who then catches up', async () => {
  const origin = await whileFrozen(browsers[2], async () => {
    await ana.seek(70);
    return inStep('Two', 69, [ana, bo]);
  });
  expect(Math.abs((await inStep('Two', 69)) - origin), 'the others were not set back').toBeLessThan(1_000);
});

it('moves one song when two skip at once', async () => {
  const replies = [bo, cy].map(({ page }) =>
    page.waitForResponse((reply) => reply.url().includes('/listening/ana/commands') && reply.ok()),
  );
  await proxy.holdDuring([bo.press('Next'), cy.press('Next')]);
  await Promise.all(replies);
  expect(await ana.account.api('GET', '/listening/ana')).toMatchObject({ current: { index: 2 } });
  await inStep('Three');
});

it('takes the commands of host and guests after the host’s node is killed', async () => {
  await cluster.nodes[0].kill();
  await ana.press('Next');
  await inStep('Four');
  await bo.seek(80);
  await inStep('Four', 79);
  await cy.press('Pause');
  await Promise.all([ana, bo, cy].map(({ page }) => fallsSilent(page)));
});
