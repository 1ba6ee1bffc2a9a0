// SPDX-License-Identifier: AGPL-3.0-or-later
// Serves a build of the player in place of the one in the program.
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { extname, join } from 'node:path';

import { files } from '../../../tools/service_worker';

const types: Record<string, string> = {
  '.css': 'text/css',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.json': 'application/json',
  '.png': 'image/png',
  '.svg': 'image/svg+xml',
  '.webmanifest': 'application/manifest+json',
  '.woff2': 'font/woff2',
};

export const isPlayerPath = (path: string): boolean => !/^\/(api\/|healthz|readyz)/.test(path);

/** Reads the files once, so that another build does not disturb a run. `policy` is the node's for its own player. */
export async function serveSite(folder: string, policy: string): Promise<Server> {
  if (!existsSync(join(folder, 'index.html'))) throw new Error(`${folder} has no index.html. Run: npm run build`);
  const contents = new Map(files(folder).map((name) => [`/${name}`, readFileSync(join(folder, name))]));
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    const asked = request.url!.split('?')[0];
    const path = contents.has(asked) ? asked : '/index.html';
    const compressed = contents.get(`${path}.br`);
    response.setHeader('Content-Type', types[extname(path)] ?? 'application/octet-stream');
    response.setHeader('Content-Security-Policy', policy);
    response.setHeader('Cache-Control', path.startsWith('/assets/') ? 'max-age=31536000, immutable' : 'no-cache');
    if (compressed) response.setHeader('Content-Encoding', 'br');
    response.end(compressed ?? contents.get(path));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}
