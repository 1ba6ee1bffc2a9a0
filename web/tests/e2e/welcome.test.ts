// SPDX-License-Identifier: AGPL-3.0-or-later
// An invited listener's first minutes on a phone, with two nodes whose certificates her browser trusts, or warns about.
import { execFileSync } from 'node:child_process';

import type { Browser, Locator, Page, Route } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';

import type { Song } from '../../src/api/types';
import { TrustingHome } from './authority';
import { ends, launch, launchAt, listen, playing, playsFor, signIn, visitor } from './browser';
import { Cluster } from './cluster';
import { inspect, phone } from './inspect';
import { watchLaterParts } from './later';
import { Account, Listener } from './listener';
import { program, tone, until, type KadenzaNode } from './node';
import { answerPings } from './pings';

const resolver = '--host-resolver-rules=MAP *.kadenza.test 127.0.0.1';
const operatorWords = /kadenza [a-z]+ |--[a-z]|\bnodes?\b|replica|cluster|failover|\badmin\b/;

const cluster = new Cluster((name) => ({ host: `${name}.kadenza.test`, scheme: 'https', args: ['--https'] }));
let home: TrustingHome;
let trusting: Browser;
let wary: Browser;
let first: KadenzaNode;
let second: KadenzaNode;
const songs: Song[] = [];

const button = (page: Page | Locator, name: string): Locator => page.getByRole('button', { name, exact: true });
const post = <T>(path: string, body: object): Promise<T> =>
  first.api(path, { method: 'POST', body: JSON.stringify(body) });

beforeAll(async () => {
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'; // of this process only
  [first, second] = await cluster.grow(2);
  home = new TrustingHome(first.authority());
  [trusting, wary] = await Promise.all([launchAt(home.folder, resolver), launch(resolver)]);
  // The second is larger than the browser's buffers, so that its node is needed to the end.
  const audio = [tone(440, 4), tone(550, 30, { rate: 192_000, channels: 8 }), tone(660, 2)];
  for (const [at, title] of ['One', 'Two', 'Three'].entries())
    songs.push((await first.upload(audio[at], { title, artist: 'Band', album: 'Tones', track: `${at + 1}` })) as Song);
  for (const node of cluster.nodes)
    await until('the album is whole', async () => {
      const album = await node.api<{ songs: Song[] }>(`/albums/${songs[0].album_id}`).catch(() => null);
      return album?.songs.length === songs.length;
    });
});
afterAll(async () => {
  await Promise.all([trusting?.close(), wary?.close(), cluster.destroy()]);
  home?.destroy();
});

it('leads the owner to a name and a domain', async () => {
  const { page, context } = await visitor(trusting, phone);
  await signIn(page, first, '/admin');
  await page.getByText('Before you invite friends').click();
  await page.getByLabel('Display name').fill('Ana García');
  await button(page, 'Save').click();
  await page.getByText('Changes saved').waitFor();
  await button(page, 'Set up a domain').waitFor();
  await inspect(page, 'first_steps');
  await button(page, 'Set up a domain').click();
  await page.getByLabel('DNS provider').selectOption('duckdns');
  await page.getByRole('link', { name: 'www.duckdns.org' }).waitFor();
  await inspect(page, 'domain_steps');
  await button(page, 'Cancel').click();
  await button(page, 'Invite a friend').click();
  await button(page, 'Create invitation').click();
  await page.getByRole('dialog').getByText('downloads and automatic failover are off').waitFor();
  await context.close();
});

it('names the owner on a share page', async () => {
  const { url } = await post<{ url: string }>('/shares', { items: [{ type: 'song', id: songs[0].id }] });
  const { page, context } = await visitor(trusting, phone);
  await page.goto(url);
  await page.getByText('Shared by Ana García').waitFor();
  await context.close();
});

it('does not tell an uploader about a flag', async () => {
  const { page, context } = await visitor(trusting, phone);
  await signIn(page, first, '/upload');
  const source = [
    '-v',
    'error',
    '-f',
    'lavfi',
    '-i',
    'sine=d=1',
    '-metadata',
    'title=Track 01',
    '-metadata',
    'artist=Band',
  ];
  const buffer = execFileSync('ffmpeg', [...source, '-f', 'mp3', '-']);
  await page.locator('input[type=file]').first().setInputFiles({ name: 'a.mp3', mimeType: 'audio/mpeg', buffer });
  await page.getByText('placeholder').waitFor();
  expect(await page.locator('main').innerText()).not.toContain('--');
  await context.close();
});

it('labels each link of an invitation with where it works', async () => {
  const { page, context } = await visitor(trusting, { ...phone, serviceWorkers: 'block' });
  const links = [
    { url: 'https://192.168.1.7:4747', works: 'home_untrusted' },
    { url: 'https://attic.duckdns.org:4747', works: 'untested' },
  ];
  const domain = { name: 'attic.duckdns.org', provider: 'duckdns', url: links[1].url, nodes: [], links };
  await page.route('**/api/v1/domain', (route) => route.fulfill({ json: { domain, setup: null, warnings: [] } }));
  await signIn(page, first, '/admin/users', false);
  await button(page, 'Invite a friend').click();
  await button(page, 'Create invitation').click();
  const dialog = page.getByRole('dialog');
  await dialog.getByRole('textbox', { name: 'not tested' }).waitFor();
  expect(await dialog.getByRole('textbox').first().inputValue()).toMatch(`${links[1].url}/#invite=`);
  expect(await dialog.getByRole('textbox', { name: 'warning' }).inputValue()).toMatch(`${links[0].url}/#invite=`);
  expect(await dialog.innerText()).not.toContain('set up a domain');
  await inspect(page, 'invitation_links');
  await context.close();
});

it('shows a listener neither the servers of a search nor a switch for music of her own', async () => {
  await Account.create(first, 'cleo');
  const { page, context } = await visitor(trusting, { ...phone, serviceWorkers: 'block' });
  const nodes = [{ id: 'a'.repeat(52), name: 'cellar' }];
  const found = await until('the song is found', async () => {
    const results = await first.api<{ songs: Song[] }>('/search?q=two');
    return results.songs.length > 0 && { ...results, nodes };
  });
  await page.route('**/api/v1/search?*', (route) => route.fulfill({ json: found }));
  await page.goto(`${first.url}/search?q=two`);
  // A phone's keyboard ends a suggested word with a space.
  await page.getByLabel('Username').fill('cleo ');
  await page.getByLabel('Password').fill('a long enough password');
  await button(page, 'Sign in').click();
  await button(page, 'Play Two by Band').waitFor();
  expect.soft(await page.locator('main').innerText()).not.toContain('cellar');
  await Promise.all([page.waitForResponse(/me\/hidden/), page.goto(first.url)]);
  await page.getByRole('link', { name: 'Ana García' }).first().waitFor();
  expect.soft(await page.locator('main').innerText()).not.toContain('Only my music');

  await page.goto('about:blank'); // or only the fragment would change
  await signIn(page, first, '/search?q=two', false);
  await page.getByText('Answered by cellar').waitFor();
  await context.close();
});

it('names the host and guests of a session, though they have no music', async () => {
  const [host, guest] = [await Account.create(first, 'dora'), await Account.create(first, 'emil')];
  await host.api('PATCH', '/me/profile', { name: 'Dora Ruiz' });
  await guest.api('PATCH', '/me/profile', { name: 'Emil Vega' });
  const [dora, emil] = [await Listener.open(trusting, host), await Listener.open(trusting, guest, phone)];
  await dora.invite();
  await emil.join('Dora Ruiz');
  await dora.inSession((dialog) => dialog.getByText('Emil Vega').waitFor());
  await Promise.all([dora, emil].map(({ page }) => page.context().close()));
});

it('signs up, downloads a playlist, and listens on while the node is killed', async () => {
  await Account.create(first, 'bea');
  const playlist = { name: 'For you', visibility: 'shared', songs: [songs[0].id, songs[2].id] };
  const { id } = await post<{ id: string }>('/playlists', playlist);
  const invite = ['account', 'invite', '--data', first.data];
  const link = execFileSync(program, invite, { env: first.environment, encoding: 'utf8', stdio: 'pipe' }).trim();
  const { page, context, complaints } = await visitor(trusting, phone);
  await listen(page);
  await answerPings(page);
  await page.addInitScript(() => {
    localStorage.setItem('kadenza.preferences', '{"autoplay":false}');
    Object.defineProperty(navigator, 'vendor', { value: 'Apple Computer, Inc.' });
    navigator.storage.persist = navigator.storage.persisted = async () => false;
  });
  const isPlain = async (): Promise<void> => expect(await page.locator('body').innerText()).not.toMatch(operatorWords);

  await page.goto(link);
  await page.getByText('Ana García invited you').waitFor();
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  for (const label of ['New password', 'Confirm password']) await page.getByLabel(label).fill('a long enough password');
  await page.getByLabel('Your name').fill('Bea Núñez');
  expect(await page.getByLabel('Username').inputValue()).toBe('bea');
  await button(page, 'Create account').click();
  await page.getByText('Try bea.nunez').waitFor();
  await inspect(page, 'sign_up_name');
  await page.getByLabel('Username').fill('bea.n');
  await page.getByLabel('Your name').fill('\u200b\u3164');
  await button(page, 'Create account').click();
  await page.getByText('a name that your friends can read').waitFor();
  await page.getByLabel('Your name').fill('Bea Núñez');
  await button(page, 'Create account').click();

  await page.getByText('Add Kadenza to your home screen').click();
  await page.getByText('Tap Share').waitFor();
  await page.getByText('Import your playlists from Spotify').click();
  await page.getByRole('link', { name: 'Ana García' }).first().waitFor();
  await inspect(page, 'welcome');
  await isPlain();
  await button(page, 'Import the file').click();
  await page.getByRole('dialog', { name: 'Import your data' }).waitFor();
  await page.keyboard.press('Escape');
  await button(page, 'Dismiss').click();
  const users = ['account', 'list', '--json', '--data', first.data];
  await expect
    .poll(() => execFileSync(program, users, { env: first.environment, encoding: 'utf8' }))
    .toContain('Bea Núñez');

  await page.getByRole('link', { name: 'Library' }).click();
  const shelves = page.getByRole('navigation', { name: 'Library' }).getByRole('link');
  await expect.poll(() => shelves.allInnerTexts()).toEqual(['Albums', 'Downloads', 'Artists', 'Songs', 'History']);
  const { x, width } = (await shelves.getByText('Downloads').boundingBox())!;
  expect(x + width).toBeLessThan(320);
  for (const [path, text] of [
    ['folders', 'Nobody shows'],
    ['settings', 'Downloads are available'],
    ['', 'Latest addition'],
  ]) {
    await page.goto(`${first.url}/${path}`);
    await page.getByText(text).waitFor();
    await isPlain();
  }
  expect(await page.getByText('Import your playlists').count()).toBe(0);

  // The part that warns asks for the stations when it starts.
  await Promise.all([page.waitForResponse(/radio-stations/), page.goto(`${first.url}/playlist/${id}`)]);
  await button(page, 'Download').click();
  await page.getByText('Safari deletes your downloads after seven days').waitFor();
  await button(page, 'Remove download').waitFor();
  await page.goto(`${first.url}/kept`);
  await page.getByRole('main').getByText('seven days without a visit').waitFor();
  await inspect(page, 'eviction');

  await page.goto(`${first.url}/album/${songs[0].album_id}`);
  await button(page, 'Play Two by Band').click();
  await playsFor(page, 0.5);
  await first.kill();
  await button(page, 'More options for Three').click();
  await Promise.all([
    page.waitForResponse((response) => response.headers()['kadenza-replicated'] === 'false'),
    page.getByRole('menuitem', { name: 'Add to favorites' }).click(),
  ]);
  await until('the end of the album', async () => (await ends(page)).some((at) => at < 3), 180_000);
  await isPlain();

  // The invitation in her chat is the only link that she has.
  await page.goto(link);
  await button(page, 'Account of bea.n').waitFor();
  expect(complaints()).toEqual([]);
  await context.close();
});

it('without trust, opens the other node with one tap, signed in and at the same position', async () => {
  await first.launch();
  await cluster.grow(2);
  // A page whose warning was accepted gets no service worker.
  const { page, context, complaints } = await visitor(wary, { ...phone, ignoreHTTPSErrors: true });
  const laterParts = watchLaterParts(page);
  await listen(page);
  await page.addInitScript(() => {
    localStorage.setItem('kadenza.preferences', '{"quality":"original"}'); // a transcode would be buffered whole
    navigator.serviceWorker.register = () => Promise.reject(new DOMException('certificate', 'SecurityError'));
  });
  await signIn(page, first, '/', false);
  await Promise.all([page.waitForResponse(/api\/v1\/network$/), page.goto(`${first.url}/album/${songs[0].album_id}`)]);
  await laterParts();
  await button(page, 'Play Two by Band').click();
  await playsFor(page, 2);
  await button(page, 'Open Now playing').click();
  await first.kill();
  const offer = button(page.getByRole('dialog', { name: 'not responding' }), 'Continue on node2');
  await offer.waitFor();
  await inspect(page, 'failover');
  const stoppedAt = Number(
    await page.getByRole('slider', { name: 'Seek', includeHidden: true }).last().getAttribute('aria-valuenow'),
  );
  expect(stoppedAt).toBeGreaterThan(1);

  await offer.click();
  await page.waitForURL(`${second.url}/album/${songs[0].album_id}`);
  const startedAt = await until('the song is loaded', async () => (await playing(page)).time);
  expect(startedAt).toBeGreaterThan(stoppedAt - 1);
  await expect.poll(async () => (await playing(page)).duration).toBeCloseTo(30);
  await button(page, 'Open Now playing').click();
  await page.getByRole('tab', { name: 'Queue' }).click();
  await page.getByRole('tabpanel').getByText('Three').waitFor();
  expect(complaints()).toEqual([]);
  await context.close();
});

it('without trust, offers the other node when a page hangs because its own has lost power', async () => {
  await first.launch();
  await cluster.grow(2);
  const { page, context } = await visitor(wary, { ...phone, ignoreHTTPSErrors: true });
  const laterParts = watchLaterParts(page);
  await page.addInitScript(() => {
    navigator.serviceWorker.register = () => Promise.reject(new DOMException('certificate', 'SecurityError'));
  });
  await Promise.all([page.waitForResponse(/api\/v1\/network$/), signIn(page, first, '/', false)]);
  await laterParts();
  const held: Route[] = [];
  await page.route(`${first.url}/**`, (route) => void held.push(route));
  const heldAt = (path: string) => held.find((route) => route.request().url().endsWith(path));
  await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  const earlier = await until('the page asks for the nodes', async () => heldAt('/api/v1/network'));
  await until('the page probes its node', async () => {
    for (const name of ['Library', 'Playlists']) await page.getByRole('link', { name }).click();
    return heldAt('/api/v1/session');
  });
  // The last response was already on its way, and arrives after the probe has begun.
  await earlier.continue();
  await until('the offer', () => button(page, 'Continue on node2').isVisible());
  await button(page, 'Continue on node2').click();
  await page.waitForURL(`${second.url}/**`);
  await context.close();
});
