// SPDX-License-Identifier: AGPL-3.0-or-later
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { access, downloadUrl, redeem, totals } from '../../src/api/client';

beforeEach(() => {
  access.token = 'mine';
  access.refused = vi.fn();
  vi.stubGlobal('fetch', async () => new Response('{}', { status: 401 }));
});
afterEach(() => vi.unstubAllGlobals());

describe('a log-in', () => {
  it('is over when a node refuses it', async () => {
    await expect(totals()).rejects.toThrow();
    expect(access.refused).toHaveBeenCalled();
  });
  it('outlives a link that is too old', async () => {
    await expect(redeem('old')).rejects.toThrow();
    expect(access.refused).not.toHaveBeenCalled();
  });
  it('is in the address of a download, which no worker sees', () => {
    vi.stubGlobal('navigator', { serviceWorker: { controller: {} } });
    expect(downloadUrl('https://node.example', '/songs/x/audio')).toBe('https://node.example/api/v1/songs/x/audio?download=1&access_token=mine');
  });
});
