// SPDX-License-Identifier: AGPL-3.0-or-later
// Reports the current song, but only for listeners who scrobble: other users of the server can see it too.
import { reportPlaying, scrobblers } from '../api/scrobbling';

const rememberMs = 300_000;

let known: { user: string; connected: boolean; until: number } | null = null;

export function forgetConnections(): void {
  known = null;
}

export async function announce(user: string, song: string, positionS: number, client: string): Promise<void> {
  if (known?.user !== user || known.until < Date.now()) {
    // An older node has no such route.
    const connected = (await scrobblers().catch(() => [])).some(({ state }) => state === 'connected');
    known = { user, connected, until: Date.now() + rememberMs };
  }
  if (known.connected) await reportPlaying(song, Math.round(positionS * 1000), client).catch(() => {});
}
