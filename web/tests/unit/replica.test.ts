// SPDX-License-Identifier: AGPL-3.0-or-later
import { expect, it, vi } from 'vitest';

import { readSession, sendCommand, type Session } from '../../src/together/api';
import { Replica } from '../../src/together/replica.svelte';

vi.mock('../../src/together/api');

it('sends a command before the one that its effect causes, and never takes that effect back', async () => {
  let stored = {
    revision: '1',
    entries: [{ id: 1, duration_ms: 60_000 }],
    timeline: { index: 0, position_ms: 0, time_ms: 0, paused: false, repeat: 'one' },
  } as Session;
  vi.mocked(readSession).mockImplementation(async () => stored);
  vi.mocked(sendCommand).mockImplementation(
    async (_, { repeat = stored.timeline.repeat }) =>
      (stored = { ...stored, timeline: { ...stored.timeline, repeat } }),
  );
  const shown: string[] = [];
  const replica: Replica = new Replica(stored, 'ana', {
    changed() {
      if (shown.push(replica.session.timeline.repeat) === 1)
        void replica.sendIf({ action: 'skip', entry: 1, position_ms: 59_900, at_ms: 0 }, () => true);
    },
    noNode() {},
  });

  void replica.send([{ action: 'repeat', repeat: 'off' }], { timeline: { ...stored.timeline, repeat: 'off' } });
  await replica.settled();

  expect(new Set(shown)).toEqual(new Set(['off']));
  expect(vi.mocked(sendCommand).mock.calls.map(([, { action }]) => action)).toEqual(['repeat', 'skip']);
});
