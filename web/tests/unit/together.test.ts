// SPDX-License-Identifier: AGPL-3.0-or-later
// Listening sessions: the timeline, the clock, long queues, and how a device follows.
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import type { Playback, Source } from '../../src/player/playback.svelte';
import { emptyQueue, playAll, type Entry } from '../../src/player/queue';
import type { Command, Session, SessionEntry } from '../../src/together/api';
import { checked, recover, split } from '../../src/together/backlog';
import { SessionClock } from '../../src/together/clock';
import { OutputMemory } from '../../src/together/memory';
import { Output } from '../../src/together/output.svelte';
import { beforeLoad, beforeSkip, nextStep, stillDecides } from '../../src/together/reconnect';
import { leaderOf } from '../../src/together/tabs.svelte';
import { cursorAt, driftMs, jumpMs, lastHeard, predict, type Cursor } from '../../src/together/timeline';
import { song } from './fixtures';
import { fakeLocalStorage } from './storage';

const entry = (id: number, song_id = `s${id}`): SessionEntry => ({
  id,
  song_id,
  duration_ms: 60_000,
  added_by: 'ana',
  up_next: false,
});
const sessionOf = (timeline: Partial<Session['timeline']> = {}): Session =>
  ({
    entries: [entry(1), entry(2), entry(3)],
    timeline: { index: 0, position_ms: 0, time_ms: 0, paused: false, repeat: 'off', ...timeline },
  }) as Session;

describe('the timeline', () => {
  it.each([
    [{}, 60_000, 1, 0],
    [{}, -5, 0, 0],
    [{}, 181_000, 3, 1_000],
    [{ paused: true, position_ms: 7 }, 1e9, 0, 7],
    [{ repeat: 'one', index: 1 }, 121_000, 1, 1_000],
    [{ repeat: 'all', index: 2 }, 180_000 * 1e6 + 61_000, 0, 1_000],
  ] as const)('%o at %d', (timeline, timeMs, index, positionMs) => {
    expect(cursorAt(sessionOf(timeline), timeMs)).toEqual({ index, positionMs });
  });

  it.each([
    ['a later song', {}, 'aab', 2, 101, 2, 9_000],
    ['a song that is queued twice', { index: 0 }, 'aab', 1, 101, 1, 9_000],
    ['a long list', {}, 'xyzaab', 5, 101, 2, 9_000],
    ['the time before the last command', {}, 'aab', 2, 99, 1, 500],
    ['another queue', {}, 'b', 0, 101, 1, 500],
    ['a place that was skipped since', { index: 2 }, 'aab', 0, 101, 2, 500],
    ['a place before a seek, on a fast clock', { position_ms: 30_000 }, 'aab', 1, 101, 1, 30_000],
    ['the next round', { index: 2, repeat: 'all' }, 'aab', 0, 101, 0, 9_000],
  ] as const)(
    'finds where a gone output was from its save of %s',
    (_, change, songs, current, timeMs, index, positionMs) => {
      const { timeline } = sessionOf({ index: 1, position_ms: 500, time_ms: 100, ...change });
      const entries = [entry(1, 'a'), entry(2, 'a'), entry(3, 'b')];
      const saved = { songs: [...songs], current, positionMs: 9_000, timeMs };
      expect(lastHeard({ entries, timeline }, saved)).toEqual({ index, positionMs });
    },
  );

  it('measures drift across the end of a song', () => {
    const end = { index: 0, positionMs: 59_900 };
    expect(driftMs(sessionOf(), end, { index: 1, positionMs: 50 })).toBe(-150);
    expect(driftMs(sessionOf({ repeat: 'one' }), { index: 0, positionMs: 50 }, end)).toBe(150);
    expect(driftMs(sessionOf(), end, { index: 2, positionMs: 0 })).toBe(Infinity);
  });

  it.each<[Command, number]>([
    [{ action: 'pause' }, 0],
    [{ action: 'seek', entry: 2, position_ms: 15_000 }, 5_000],
    [{ action: 'seek', entry: 1, position_ms: 15_000 }, 0],
    [{ action: 'skip', entry: 3, from: 2 }, 50_000],
    [{ action: 'skip', entry: 2, from: 1 }, 0],
  ])('predicts %o, once or twice, as a jump of %d', (command, expected) => {
    const apply = (session: Session): Session => predict(session, { ...command, at_ms: 70_000 }, 'ana');
    expect(jumpMs(sessionOf(), apply(sessionOf()))).toBe(expected);
    expect(apply(apply(sessionOf()))).toEqual(apply(sessionOf()));
  });
});

describe('the session clock', () => {
  let now: number;
  let clock: SessionClock;
  function trip(offsetMs: number, outMs: number, backMs: number, sleptMs = 0): number {
    const [askedAt, waitMs] = [now, 8_000];
    now += outMs + waitMs - sleptMs + backMs;
    clock.sample(askedAt, askedAt + outMs + offsetMs, askedAt + outMs + offsetMs + waitMs);
    return clock.now() - now;
  }
  beforeEach(() => {
    now = 0;
    clock = new SessionClock(() => now);
    for (const outMs of [900, 20, 400, 70]) trip(90_000, outMs, 20);
  });

  it('keeps the best sample, also after the page was frozen', () => {
    expect([trip(90_000, 20, 30_000), clock.wantsSamples]).toEqual([90_000, false]);
  });
  it('follows a jump at once', () => {
    expect([trip(45_000, 100, 100), clock.wantsSamples]).toEqual([45_000, true]);
  });
  it('starts again after sleep', () => {
    expect([trip(90_000, 20, 20, 5_000), clock.wantsSamples]).toEqual([94_980, true]);
  });
});

it('lets the sounding tab lead, or else the last used', () => {
  const tabs = [1, 3, 2].map((id) => ({ id, usedAt: id, sounds: false, topics: [] }));
  expect(leaderOf(tabs).id).toBe(3);
  expect(leaderOf([...tabs, { ...tabs[0], id: 0, sounds: true }]).id).toBe(0);
});

describe('a queue longer than a session', () => {
  const songs = Array.from({ length: 3_000 }, (_, at) => song(`s${at}`));
  const queue = playAll(emptyQueue, songs, 1_500, Math.random);
  const { command, backlog } = split(queue, 12, 1e9);
  const loaded = command.songs!.map((id, at) => entry(1e9 + at, id));

  it('is split without loss', () => {
    expect(command.songs![command.index!]).toBe('s1500');
    expect([...backlog.before, ...backlog.sent.values(), ...backlog.after]).toEqual(queue.entries);
  });
  it('is found again after a reload', () => {
    expect(recover(queue, loaded)).toEqual(backlog);
    expect(recover(queue, [entry(1, 'other')]).after).toEqual([]);
  });
  it.each<[string, SessionEntry[]]>([
    ['an addition', [...loaded.slice(0, 101), entry(7, 'other'), ...loaded.slice(101)]],
    [
      'a request from its remainder',
      [...loaded.slice(0, 101), { ...entry(7, 's2900'), up_next: true }, ...loaded.slice(101)],
    ],
    ['removals', loaded.filter((_, at) => at % 10 !== 5)],
    ['a shuffle', [...loaded.slice(0, 101), ...loaded.slice(101).reverse()]],
  ])('keeps its remainder after %s and a reload', (_, entries) => {
    const { before, after, sent } = recover(queue, entries);
    expect([before.slice(0, 1_400), after.slice(-700)]).toEqual([backlog.before, backlog.after]);
    const keys = [...before, ...sent.values(), ...after].map(({ key }) => key);
    expect(new Set(keys).size).toBe(keys.length);
  });
  it('is found among repetitions of the same songs', () => {
    const repeated = playAll(
      emptyQueue,
      [...songs.keys()].map((at) => songs[at % 4]),
      1_500,
      Math.random,
    );
    const sent = split(repeated, 0, 1e9);
    expect(
      recover(
        repeated,
        sent.command.songs!.map((id, at) => entry(1e9 + at, id)),
      ),
    ).toEqual(sent.backlog);
  });
  it('adds nothing to a short list that happens to be part of it', () => {
    const album = playAll(emptyQueue, songs.slice(0, 4), 0, Math.random);
    for (const saved of [queue, album])
      expect(recover(saved, [entry(1), entry(2)])).toMatchObject({ before: [], after: [] });
  });
  it('survives removals, but not another list or an app', () => {
    expect(checked(backlog, { entries: loaded.slice(0, -10), from_app: false })).toBe(backlog);
    expect(checked(backlog, { entries: [entry(1)], from_app: false }).after).toEqual([]);
    expect(checked(backlog, { entries: loaded, from_app: true }).after).toEqual([]);
  });
});

describe('an output that has gone on by itself', () => {
  const queueOf = (...ids: string[]) =>
    playAll(
      emptyQueue,
      ids.map((id) => song(id)),
      1,
      Math.random,
    );
  const own = queueOf('s1', 's2', 's3');
  const host = { user: 'ana', device: 'laptop', online: false };
  const listening = { open: true, participants: [host, { user: 'bo', device: 'tv', online: true }] };
  const session = { ...sessionOf(), host: 'ana', participants: [host], revision: '5', queue_version: 'a' } as Session;
  const alone = { queue: own, playing: true, ranOut: false, seen: { revision: '5', queueVersion: 'a', timeMs: 0 } };
  const used = { seen: null };
  const edited = { revision: '6', queue_version: 'b' };
  const request = (id: number) => ({ ...entry(id, 's3'), up_next: true });

  it.each([
    ['a private session', {}, {}, 'release'],
    ['a remote control’s skip', { ...sessionOf({ time_ms: 1 }), revision: '6' }, {}, 'follow'],
    ['a remote control’s edit', { ...edited, entries: [entry(2), entry(3)] }, {}, 'skip'],
    ['the removal of its song', { ...edited, entries: [entry(1), entry(3)] }, {}, 'follow'],
    ['a stale node', { ...sessionOf({ time_ms: 1 }), revision: '4' }, {}, 'release'],
    ['a remote control’s edit after own use', edited, used, 'release'],
    ['an open session', { open: true }, {}, 'skip'],
    ['an open session after own use', { open: true }, used, 'load'],
    ['friends who listen', listening, {}, 'follow'],
    ['friends who listen, during a phone call', listening, { playing: false }, 'part'],
    ['friends in a paused session', { ...listening, ...sessionOf({ paused: true }) }, { playing: false }, 'follow'],
    ['friends who listen after own use', listening, used, 'part'],
    ['an app’s list', { from_app: true }, used, 'skip'],
    [
      'an app’s list after choosing other music',
      { from_app: true },
      { ...used, queue: queueOf('s1', 's2') },
      'release',
    ],
    ['an app’s list after a shuffle', { from_app: true }, { ...used, queue: queueOf('s3', 's2', 's1') }, 'release'],
  ])('returns to %s', (_, state, device, kind) => {
    expect(nextStep({ ...session, ...state } as Session, { ...alone, ...device }).kind).toBe(kind);
  });

  it.each([
    ['nothing', {}, true],
    ['an edit of the queue', { ...edited, entries: [entry(1), request(9), entry(2)] }, true],
    ['a skip', sessionOf({ index: 1, time_ms: 30_000 }), false],
    ['a pause', sessionOf({ paused: true, position_ms: 30_000, time_ms: 30_000 }), false],
    ['a move of the sound', { participants: [{ ...host, device: 'phone' }] }, false],
    ['a friend’s joining', listening, false],
  ])('knows whether it still decides after sleeping through %s', (_, state, decides) => {
    expect(stillDecides(session, { ...session, ...state } as Session)).toBe(decides);
  });

  it('starts a request that came after its last song', () => {
    const party = { ...session, ...edited, open: true, entries: [entry(1), entry(2), request(9)] };
    const step = nextStep(party, { ...alone, queue: queueOf('s1', 's2'), playing: false, ranOut: true });
    expect(step).toEqual({ kind: 'skip', entry: 9, starts: true });
  });

  it('passes over no request that it has not heard', () => {
    const entries = [entry(1), request(8), request(9), entry(2), entry(3)];
    expect(beforeSkip({ ...session, entries }, 2, [8])).toEqual([{ action: 'move', entry: 9, before: 3 }]);
  });

  it('keeps what guests added meanwhile when it loads its queue', () => {
    const [heard, waiting, withdrawn, missed, added] = [101, 102, 103, 104, 105];
    const entries = [entry(1), ...[missed, heard, waiting, added].map(request), entry(3)];
    const chosen = [heard, waiting, withdrawn].map((key) => ({ key, song: song('s3'), origin: 'chosen' as const }));
    const queue = { ...own, entries: [own.entries[0], ...chosen, own.entries[2]] };
    const merged = beforeLoad({ ...session, entries }, 70_000, queue, [heard, waiting, withdrawn]);
    expect(merged.commands).toEqual([
      { action: 'skip', entry: 1, paused: true },
      { action: 'remove', entries: [heard] },
    ]);
    expect(merged.queue.entries).toEqual([own.entries[0], chosen[0], own.entries[2]]);
  });

  it('obeys each choice once, and none that it missed while in use', () => {
    vi.stubGlobal('localStorage', fakeLocalStorage());
    const memory = new OutputMemory('key');
    for (const chosen_by of [1, 2])
      memory.note({ ...session, participants: [{ ...session.participants[0], chosen_by }] }, []);
    memory.noteOwnUse(true);
    expect([3, 3, 1, 4].map((choice) => memory.isNew(choice))).toEqual([false, false, false, true]);
  });
});

/** Like a transcoded stream: every start and seek loads for `loadMs`. */
class SlowPlayback {
  source = { entry: () => null } as Source;
  playing = false;
  trouble = 'none';
  graphRuns = true;
  outputLatencyS = 0;
  exactTimeS = 0;
  loadMs = 0;
  speed = 1;
  loads: number[] = [];
  #readyAt = 0;

  get ready(): boolean {
    return performance.now() >= this.#readyAt;
  }
  hasBuffered = (): boolean => false;
  unlock(): void {}
  begin(atS: number): void {
    this.seek(atS);
    this.play();
  }
  seek(atS: number): void {
    this.loads.push((this.exactTimeS = atS));
    this.#readyAt = performance.now() + this.loadMs;
  }
  play(): void {
    this.playing = true;
  }
  pause(): void {
    this.playing = false;
    this.source.paused();
  }
  stop = this.pause;
}

describe('a following device', () => {
  const stepMs = 20;
  const entries = [1, 2, 3].map((key) => ({ key, song: song(`s${key}`) }));
  const programme = {
    session: sessionOf(),
    entries,
    sounds: true,
    open: false,
    sole: false,
    now: () => performance.now(),
    decides: false,
    missing: 0,
    isKnown: ({ key }: Entry): boolean => key !== programme.missing,
    isMissing: ({ key }: Entry): boolean => key === programme.missing,
    moveTo({ index, positionMs: position_ms }: Cursor, paused: boolean) {
      const { repeat } = programme.session.timeline;
      programme.session = sessionOf({ index, position_ms, paused, repeat, time_ms: performance.now() });
    },
  };
  let playback: SlowPlayback;
  let output: Output;
  function run(ms: number): void {
    for (let passed = 0; passed < ms; passed += stepMs) {
      output.steer();
      if (playback.playing && playback.ready) playback.exactTimeS += (playback.speed * stepMs) / 1000;
      vi.advanceTimersByTime(stepMs);
    }
  }
  const errorMs = (): number =>
    Math.abs(playback.exactTimeS * 1000 - cursorAt(programme.session, performance.now()).positionMs);

  beforeEach(() => {
    vi.useFakeTimers();
    Object.assign(programme, { session: sessionOf({ time_ms: performance.now() - 600 }), sole: false });
    Object.assign(programme, { decides: false, missing: 0 });
    playback = new SlowPlayback();
    output = new Output(programme, {
      playback: playback as unknown as Playback,
      sleep: { kind: 'off' },
      fallsAsleep: () => true,
      announce() {},
    });
    playback.source = output;
  });
  afterEach(() => void vi.useRealTimers());

  it.each([400, 2_000, 9_000])('is in time after two loads of %d ms', (loadMs) => {
    playback.loadMs = loadMs;
    run(30_000);
    expect(errorMs()).toBeLessThan(150);
    expect(playback.loads).toHaveLength(2);
  });

  it('aims into the next song when a slow load would miss this one', () => {
    programme.session = sessionOf({ ...programme.session.timeline, position_ms: 52_000 });
    playback.loadMs = 5_000;
    run(12_500);
    expect([output.entry()?.key, errorMs() < 150, playback.loads.length]).toEqual([2, true, 2]);
  });

  it('gets in time after a start with many underruns', () => {
    for (let underruns = 0; underruns < 8; underruns += 1) {
      run(3_000);
      playback.exactTimeS -= 0.5;
    }
    run(10_000);
    expect(errorMs()).toBeLessThanOrEqual(150);
  });

  it('corrects drift only beyond a second, but follows a smaller seek', () => {
    run(11_000);
    playback.exactTimeS -= 0.9;
    run(5_000);
    expect(playback.loads).toHaveLength(1);
    playback.exactTimeS -= 0.2;
    run(5_000);
    expect(errorMs()).toBeLessThan(170);
    programme.session = sessionOf({ ...programme.session.timeline, position_ms: 700 });
    run(100);
    expect(errorMs()).toBeLessThan(150);
  });

  it('seeks ever more rarely on a link that cannot keep up', () => {
    Object.assign(playback, { loadMs: 500, speed: 0.5 });
    run(30_000);
    playback.loads = [];
    run(29_000);
    expect(playback.loads.length).toBeLessThanOrEqual(2);
  });

  it('plays the first notes when it is the only one', () => {
    programme.sole = true;
    playback.loadMs = 3_000;
    run(20_000);
    expect(playback.loads).toEqual([0]);
  });

  it('stays silent after a phone call until it rejoins', () => {
    run(1_000);
    playback.pause();
    run(70_000);
    expect([playback.playing, output.interruption]).toEqual([false, 'paused']);
    output.rejoin();
    run(100);
    expect([playback.playing, output.entry()?.key, errorMs() < 150]).toEqual([true, 2, true]);
  });

  it('sits out a song that it cannot play', () => {
    run(100);
    output.skip({ trouble: 'unplayable' });
    playback.pause();
    run(59_000);
    expect(playback.playing).toBe(false);
    run(1_000);
    expect([playback.playing, output.entry()?.key]).toEqual([true, 2]);
  });

  describe('that decides', () => {
    const cursor = (): Cursor => cursorAt(programme.session, performance.now());
    beforeEach(() => {
      Object.assign(programme, { sole: true, decides: true });
      run(10_000);
      output.sounding();
    });

    it.each([
      ['a remote control', () => programme.moveTo(cursor(), false)],
      ['the phone', () => (playback.play(), output.started())],
    ])('keeps its place during a phone call, until %s resumes', (_, resume) => {
      playback.pause();
      run(100_000);
      expect([programme.session.timeline.paused, playback.playing]).toEqual([true, false]);
      resume();
      run(1_000);
      expect([playback.playing, cursor().index, Math.round(playback.exactTimeS)]).toEqual([true, 0, 11]);
    });

    it('stays silent if the pause is refused', () => {
      const { session } = programme;
      playback.pause();
      run(100);
      programme.session = session;
      run(1_000);
      expect(playback.playing).toBe(false);
    });

    it('does not call back a session that friends have listened on in', () => {
      Object.assign(programme, { sole: false, decides: false });
      playback.pause();
      run(70_000);
      Object.assign(programme, { sole: true, decides: true });
      run(1_000);
      expect([programme.session.timeline.paused, cursor().index]).toEqual([false, 1]);
    });

    it('starts the next song after a sleep timer has stopped at the end of one', () => {
      run(49_400);
      output.ended();
      run(5_000);
      expect([playback.playing, cursor()]).toEqual([false, { index: 1, positionMs: 0 }]);
      programme.moveTo(cursor(), false);
      run(100);
      expect([playback.playing, output.entry()?.key]).toEqual([true, 2]);
    });

    it('goes on from its place after sleep', () => {
      vi.advanceTimersByTime(3_600_000);
      run(1_000);
      expect([playback.loads.length, cursor().index, errorMs() < 150]).toEqual([1, 0, true]);
    });

    it('skips songs that it cannot play, but not forever', () => {
      programme.session = sessionOf({ ...programme.session.timeline, repeat: 'all' });
      programme.missing = 2;
      expect(output.skip({ trouble: 'unplayable' })).toBe(true);
      run(100);
      expect([playback.playing, output.entry()?.key]).toEqual([true, 3]);
      expect(output.skip({ trouble: 'unplayable' })).toBe(false);
    });
  });
});
