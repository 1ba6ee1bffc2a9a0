// SPDX-License-Identifier: AGPL-3.0-or-later
// The npm package subsonic-api, a client that knows nothing of Kadenza, against real nodes.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { SubsonicAPI } from 'subsonic-api';
import { expect, onTestFinished, test } from 'vitest';

import { Cluster } from './cluster';
import { freePort, KadenzaNode, program, sha256, tone, until } from './node';

const user = 'ana';
const titles = ['One', 'Two', 'Three'];
// The first is larger than the buffers between a node and a client, so that a node can die in the middle of it.
const audio = [tone(220, 240, { channels: 2 }), tone(330, 2), tone(440, 2)];

/** Uploads the album and returns a new user's app password. */
async function prepare(node: KadenzaNode): Promise<string> {
  for (const [at, title] of titles.entries())
    await node.upload(audio[at], { title, artist: 'Tones', album: 'Pure', track: `${at + 1}` });
  await node.api('/users', { method: 'POST', body: JSON.stringify({ user, password: 'account password' }) });
  const command = ['account', 'app-password', 'add', user, '--label', 'phone', '--data', node.data, '--json'];
  return JSON.parse(execFileSync(program, command, { env: node.environment, encoding: 'utf8' })).password;
}

const connect = (url: string, password: string, post = false) =>
  new SubsonicAPI({ url, auth: { username: user, password }, post });
const hashOf = async (response: Response) => sha256(Buffer.from(await response.arrayBuffer()));

/** Signs in, syncs, plays and edits a playlist. Returns the song ids in album order. */
async function listen(app: SubsonicAPI): Promise<string[]> {
  expect((await app.ping()).status).toBe('ok');
  const { searchResult3: library } = await app.search3({ query: '', songCount: 500 });
  expect(library.song).toHaveLength(titles.length);
  const songs = (await app.getAlbum({ id: library.album![0].id })).album.song!.map((song) => song.id);
  expect(await hashOf(await app.stream({ id: songs[1] }))).toBe(sha256(audio[1]));
  await app.scrobble({ id: songs[1], submission: true });
  await app.star({ id: songs[2] });
  const { playlist } = await app.createPlaylist({ name: 'Draft', songId: songs.slice(0, 2) });
  await app.updatePlaylist({
    playlistId: playlist.id,
    name: 'Evening',
    songIndexToRemove: [0],
    songIdToAdd: [songs[2], songs[0]],
  });
  await app.savePlayQueue({ id: songs, current: songs[1], position: 1500 });
  return songs;
}

async function expectEverything(app: SubsonicAPI, songs: string[]): Promise<void> {
  const playlists = (await app.getPlaylists()).playlists.playlist!;
  expect(playlists.map((playlist) => playlist.name)).toEqual(['Evening']);
  const { playlist } = await app.getPlaylist({ id: playlists[0].id });
  expect(playlist.entry!.map((song) => song.id)).toEqual([songs[1], songs[2], songs[0]]);
  expect((await app.getStarred2()).starred2.song!.map((song) => song.id)).toEqual([songs[2]]);
  expect((await app.getSong({ id: songs[1] })).song.playCount).toBe(1);
  expect((await app.getPlayQueue()).playQueue).toMatchObject({ current: songs[1], position: 1500 });
  expect(await hashOf(await app.stream({ id: songs[2] }))).toBe(sha256(audio[2]));
}

/** Returns its URL and its log so far. */
async function startProxy(nodes: KadenzaNode[]): Promise<{ url: string; log: () => string }> {
  const address = `127.0.0.1:${await freePort()}`;
  const servers = nodes.map((node) => node.url).join(',');
  const proxy = spawn(program, ['proxy', '--listen', address, '--server', servers, '--log-level', 'debug'], {
    env: nodes[0].environment,
  });
  onTestFinished(() => void proxy.kill('SIGKILL'));
  let log = '';
  proxy.stderr.on('data', (text: Buffer) => (log += text));
  await once(proxy.stdout, 'data');
  return { url: `http://${address}`, log: () => log };
}

test('a standalone node keeps what an app did across a crash', async () => {
  const node = await KadenzaNode.start({ args: ['--standalone'] });
  onTestFinished(() => node.destroy());
  const password = await prepare(node);
  const app = connect((await startProxy([node])).url, password, true);
  const songs = await listen(app);
  await node.kill();
  await node.launch();
  await expectEverything(app, songs);
  await expectEverything(new SubsonicAPI({ url: node.url, auth: { apiKey: password } }), songs);
});

test('everything is there through another node, and the proxy keeps a song playing', async () => {
  const cluster = new Cluster();
  onTestFinished(() => cluster.destroy());
  const nodes = await cluster.grow(3);
  const password = await prepare(nodes[0]);
  for (const node of nodes)
    await until(
      `${node.url} has the album and the app password`,
      async () => {
        const passwords = await node.api<{ items: unknown[] }>(`/app-passwords?user=${user}`).catch(() => undefined);
        return passwords?.items.length && (await node.api<{ songs: number }>('/totals')).songs === titles.length;
      },
      60_000,
    );

  const songs = await listen(connect(nodes[0].url, password));
  await nodes[0].kill();
  await expectEverything(connect(nodes[1].url, password), songs);
  await nodes[0].launch();

  const proxy = await startProxy(nodes);
  const app = connect(proxy.url, password);
  const playing = await app.stream({ id: songs[0] });
  const serving = await until('the proxy names the node', () => /stream.view: 200 from (\S+)/.exec(proxy.log()));
  await nodes.find((node) => node.url === serving[1])!.kill();
  expect(await hashOf(playing)).toBe(sha256(audio[0]));
  await until('the proxy has changed the node', () => proxy.log().includes('resuming at byte'));
  await expectEverything(app, songs);
});
