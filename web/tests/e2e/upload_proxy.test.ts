// SPDX-License-Identifier: AGPL-3.0-or-later
// Uploads on a slow link, through a proxy with Traefik's time limit and Cloudflare's size limit, both scaled down.
import { createServer, request, type Server } from 'node:http';
import { Transform } from 'node:stream';

import { expect, it, onTestFinished } from 'vitest';

import { launch, visitor } from './browser';
import { encode } from './encode';
import { freePort, KadenzaNode, tone } from './node';

const limitMs = 3000;
const bytesPerMs = 300;
const parallelUploads = 3;

function proxyTo(port: number, bytesMax: number, oncut: () => void): Server {
  let running = 0;
  const uploads: (() => void)[] = [];
  return createServer(async (incoming, outgoing) => {
    const { method, url: path, headers } = incoming;
    if (Number(headers['content-length']) > bytesMax)
      return void outgoing.writeHead(413, { Connection: 'close' }).end('<h1>413 Payload Too Large</h1>');
    // The player hashes each file first, and a song with a head start would pass before it shares the link.
    if (method === 'POST' && path!.includes('/songs?')) {
      running += 1;
      outgoing.on('close', () => (running -= 1));
      await new Promise<void>((release) => {
        if (uploads.push(release) >= parallelUploads) for (const one of uploads) one();
      });
    }
    const forwarded = request({ host: '127.0.0.1', port, method, path, headers }, (answer) =>
      answer.pipe(outgoing.writeHead(answer.statusCode!, answer.headers)),
    );
    // Equal shares, whatever the size of each connection's chunks.
    const link = new Transform({
      transform(chunk: Buffer, _encoding, done) {
        setTimeout(() => done(null, chunk), (chunk.length * Math.max(1, running)) / bytesPerMs);
      },
    });
    incoming.pipe(link).pipe(forwarded.on('error', () => {}));
    setTimeout(() => {
      if (forwarded.writableEnded || outgoing.headersSent) return;
      oncut();
      link.destroy();
      forwarded.destroy();
      outgoing.writeHead(499, { Connection: 'close' }).end('Client Closed Request');
    }, limitMs);
  });
}

it('uploads songs that fit the limits one at a time, and names the limit for the others', async () => {
  const files = Object.entries({ A: 5, B: 5, Long: 20, Huge: 40 }).map(([title, seconds], index) => ({
    name: `${index} ${title}.wav`,
    mimeType: 'audio/wav',
    buffer: encode(tone(300 + 50 * index, seconds), 'wav', { title, artist: 'Ana', album: title }),
  }));
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const [browser, node] = await Promise.all([launch(), KadenzaNode.start({ args: ['--public-url', url] })]);
  let cuts = 0;
  const proxy = proxyTo(node.port, 3e6, () => (cuts += 1)).listen(port, '127.0.0.1');
  onTestFinished(async () => {
    await browser.close();
    proxy.close().closeAllConnections();
    await node.destroy();
  });
  const { page } = await visitor(browser);
  await page.goto((await node.oneTimeLink()).replace(node.url, url));
  await page.getByRole('link', { name: 'Upload', exact: true }).first().click();
  await page.locator('input[type=file]').first().setInputFiles(files);

  await page.getByText('Done: 2 songs added').waitFor();
  const row = (name: string) => page.getByRole('listitem').filter({ hasText: name }).innerText();
  expect(await row('Long.wav')).toMatch(/Failed.*cut off after \d s.*readTimeout/s);
  expect(await row('Huge.wav')).toMatch(/Failed.*proxy.*3\.5.MB/s);
  // Each of the first three on the shared link, and the long one twice alone.
  expect(cuts).toBeGreaterThanOrEqual(5);
});
