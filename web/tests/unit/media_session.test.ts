// SPDX-License-Identifier: AGPL-3.0-or-later
import { expect, it, vi } from 'vitest';

it.each([
  ['Apple Computer, Inc.', ['seekto']],
  ['Google Inc.', ['seekto', 'seekbackward', 'seekforward']],
])('leaves Next and Previous on the lock screen of %s', async (vendor, seeks) => {
  const handled: string[] = [];
  const setActionHandler = (action: string, handler: unknown) => handler && handled.push(action);
  vi.stubGlobal('navigator', { vendor, mediaSession: { setActionHandler } });
  vi.resetModules();
  const { connect } = await import('../../src/player/media_session');
  connect({ play() {}, pause() {}, stop() {}, next() {}, previous() {}, seek() {}, timeS: 0 });
  expect(handled).toEqual(['play', 'pause', 'stop', 'nexttrack', 'previoustrack', ...seeks]);
});
