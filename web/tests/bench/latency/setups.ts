// SPDX-License-Identifier: AGPL-3.0-or-later
// SPDX-License-Identifier: AGPL-3.0-or-later
// The nodes that a browser visits: one alone, one over HTTPS, or one that reads from slow replicas.
import { rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';

import type { AlbumDetail, Holders, Song } from '../../../src/api/types';
import { TrustingHome } from '../../e2e/authority';
import { launchDesktop } from '../../e2e/browser';
import { Cluster } from '../../e2e/cluster';
import { KadenzaNode, until } from '../../e2e/node';
import { Uplinks } from '../../e2e/uplinks';
import { Link } from './link';
import { isPlayerPath, serveSite } from './site';
import type { Stage } from './visits';

export type OnEnd = (step: () => unknown) => void;

export interface Setup extends Pick<Stage, 'browser' | 'node' | 'link' | 'prepare'> {
  /** Runs `upload` on a node that stores songs, and resolves when they can be played. */
  add(upload: (node: KadenzaNode) => Promise<Song[]>): Promise<Song[]>;
}

const replicaKbps = 5_000;

async function visit(node: KadenzaNode, link: Link, onEnd: OnEnd, home?: string): Promise<Setup> {
  await link.listen(node.port);
  onEnd(() => link.close());
  const browser = await launchDesktop(home);
  onEnd(() => browser.close());
  return { node, link, browser, add: (upload) => upload(node) };
}

async function alone(onEnd: OnEnd): Promise<Setup> {
  const node = await KadenzaNode.start({ host: Link.host });
  onEnd(() => node.destroy());
  let sitePort = node.port;
  if (process.env.KADENZA_WEB_DIST) {
    const policy = (await fetch(`http://127.0.0.1:${node.port}/`)).headers.get('Content-Security-Policy')!;
    const site = await serveSite(resolve(process.env.KADENZA_WEB_DIST), policy);
    onEnd(() => site.close());
    sitePort = (site.address() as AddressInfo).port;
  }
  return visit(node, new Link((path) => (isPlayerPath(path) ? sitePort : node.port)), onEnd);
}

async function https(onEnd: OnEnd): Promise<Setup> {
  // For this process only. The browser verifies the certificate.
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';
  const node = await KadenzaNode.start({ host: Link.host, scheme: 'https', args: ['--https'] });
  onEnd(() => node.destroy());
  const home = new TrustingHome(node.authority());
  onEnd(() => home.destroy());
  return visit(node, new Link(() => node.port, true), onEnd, home.folder);
}

async function replicas(onEnd: OnEnd): Promise<Setup> {
  const uplinks = new Uplinks();
  const rpcPorts: number[] = [];
  const cluster = new Cluster((name, rpcPort) => {
    if (name === 'node4') return { host: Link.host, args: ['--no-replicas'] };
    rpcPorts.push(rpcPort);
    return {};
  });
  onEnd(() => cluster.destroy());
  const [replica, , , entry] = await cluster.grow(4);
  return {
    ...(await visit(entry, new Link(() => entry.port), onEnd)),
    async add(upload) {
      const songs = await upload(replica);
      const isReplicated = async ({ id }: Song) =>
        (await replica.api<Holders>(`/songs/${id}/holders`)).holders.length === 3;
      for (const song of songs) await until('three replicas', () => isReplicated(song));
      const listed = () => entry.api<AlbumDetail>(`/albums/${songs[0].album_id}`).catch(() => null);
      await until('the whole album', async () => (await listed())?.songs.length === songs.length);
      for (const port of rpcPorts) uplinks.limit(port, replicaKbps);
      return songs;
    },
    // The entry node has never played the songs, and has no seek tables.
    async prepare() {
      await entry.kill();
      for (const name of ['cache', 'seek.db', 'seek.db-wal', 'seek.db-shm'])
        rmSync(join(entry.data, name), { recursive: true, force: true });
      await entry.launch();
      await cluster.grow(4);
    },
  };
}

export const setups = { alone, https, replicas };
