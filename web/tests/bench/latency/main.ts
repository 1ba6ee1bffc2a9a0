// SPDX-License-Identifier: AGPL-3.0-or-later
// Playback latency in Debian's Chromium, on three links. Run by `./bench --only latency` and `npm run latency`.
import { parseArgs } from 'node:util';

import type { Song } from '../../../src/api/types';
import { addAlbum, addShelves, type AlbumName } from './library';
import { lan, type Shape } from './link';
import { setups, type OnEnd } from './setups';
import { homeAgain, inBareElement, inPlayer, session, type Action, type Sample, type Stage } from './visits';

const links: Record<string, Shape & { label: string; column: number }> = {
  lan: { label: 'LAN', column: 0, ...lan },
  '40ms': { label: '40 ms, 20 Mbit/s', column: 1, roundTripMs: 40, mbps: 20 },
  '100ms': { label: '100 ms, 5 Mbit/s', column: 2, roundTripMs: 100, mbps: 5 },
};

/** benchmarks/measure/latency.py reads this. */
interface Figures {
  samples: number[];
  bare: number[];
  note: string;
}

interface Row {
  label: string;
  unit: 'ms' | '%';
  /** One for each link. */
  targets: number[];
  album?: AlbumName;
  /** By default one node alone. */
  setup?: keyof typeof setups;
  measure(stage: Stage, songs: Song[]): Promise<Figures>;
}

/** Less is the jitter of the element's clock. */
const stallMs = 100;
const usual = [60, 130, 300];

/** The requests that were open at the click or came before the start, in ms from the click. */
function trace(who: string, { ms, clickedAt, exchanges }: Sample): void {
  const from = (time: number) => String(Math.round(time - clickedAt)).padStart(6);
  console.error(`  ${who}: ${Math.round(ms)} ms`);
  for (const { connection, path, at, lastByteAt = at, bytes } of exchanges) {
    if (lastByteAt < clickedAt - 500 || at > clickedAt + ms) continue;
    const short = path.replace(/(access_token=)[^&]+/, '$1…').replace(/(\w{6})\w{40,}/g, '$1…');
    console.error(`  ${from(at)} to ${from(lastByteAt)} ms ${String(bytes).padStart(9)} B  #${connection} ${short}`);
  }
}

function start(label: string, action: Action, album: AlbumName, targets = usual): Row {
  async function measure(stage: Stage, songs: Song[]): Promise<Figures> {
    const [ours, bare]: Sample[][] = [[], []];
    for (let round = 0; round < samples; round += 1) {
      ours.push(await inPlayer(stage, action, songs));
      if (options.trace) trace('player', ours[round]);
      if (options['no-bare']) continue;
      bare.push(await inBareElement(stage, action, songs));
      if (options.trace) trace('bare element', bare[round]);
    }
    const stalledMs = Math.max(...ours.map((one) => one.stalledMs));
    const predicted = ['first', 'another'].includes(action) && ours.some((one) => one.predicted);
    const notes = [
      stalledMs > stallMs && `stalled for up to ${Math.round(stalledMs)} ms after its start`,
      predicted && 'the song was fetched before the click',
    ];
    return {
      samples: ours.map(({ ms }) => ms),
      bare: bare.map(({ ms }) => ms),
      note: notes.filter(Boolean).join('; '),
    };
  }
  return { label, unit: 'ms', targets, album, measure };
}

const rows: Record<string, Row> = {
  first: start('first song of a visit, FLAC', 'first', 'flac', [100, 130, 300]),
  flac: start('another song, FLAC', 'another', 'flac'),
  mp3: start('another song, MP3', 'another', 'mp3'),
  m4a: start('another song, M4A', 'another', 'm4a'),
  opus: start('another song, Opus', 'another', 'opus'),
  vorbis: start('another song, Vorbis', 'another', 'vorbis'),
  hover: start('another song after 300 ms on its row, FLAC', 'hover', 'flac'),
  tap: start('another song by a tap, FLAC', 'tap', 'flac'),
  next: start('Next, FLAC', 'next', 'flac', [60, 60, 60]),
  'seek-mp3': start('seek to 80 %, MP3', 'seek', 'mp3'),
  'seek-flac': start('seek to 80 %, FLAC', 'seek', 'flac'),
  'large-cover': start('another song, FLAC with a cover of 2.4 MB', 'another', 'large-cover'),
  https: { ...start('another song over HTTPS, FLAC', 'another', 'flac'), setup: 'https' },
  replicas: { ...start('another song from slow replicas, FLAC', 'another', 'flac', [60, 170, 400]), setup: 'replicas' },
  home: {
    label: 'Home on a second visit, with covers',
    unit: 'ms',
    targets: [300, 300, 300],
    async measure(stage) {
      const times: number[] = [];
      while (times.length < samples) times.push(await homeAgain(stage));
      return { samples: times, bare: [], note: '' };
    },
  },
  session: {
    label: 'audio bytes of songs that were never played',
    unit: '%',
    targets: [10, 10, 10],
    album: 'flac',
    async measure(stage, songs) {
      const { audioBytes, unplayedBytes, unplayedSongs } = await session(stage, songs);
      const megabytes = (bytes: number) => `${(bytes / 1e6).toFixed(2)} MB`;
      const note = `${megabytes(unplayedBytes)} of ${megabytes(audioBytes)}; songs fetched and not played: ${unplayedSongs}`;
      return { samples: [(100 * unplayedBytes) / audioBytes], bare: [], note };
    },
  },
};

const usage = `Usage: npm run -s latency -- [OPTION]...
  --links A,B      ${Object.keys(links).join(', ')} (all)
  --rows A,B       ${Object.keys(rows).join(', ')} (all)
  --samples N      for each cell (3)
  --listen-ms N    how long a song plays before the measured click, from 1500 (3000)
  --no-bare        leave out the bare element
  --trace          list the requests around each click
  --json           print a line of JSON for each cell instead of the table
KADENZA_BIN names the program. KADENZA_WEB_DIST names a build of the player to serve instead of the program's.`;

function refuse(reason: string): never {
  console.error(`${reason}\n${usage}`);
  process.exit(2);
}

function chosen(list: string | undefined, known: object): string[] {
  const names = list?.split(',') ?? Object.keys(known);
  for (const name of names) if (!Object.hasOwn(known, name)) refuse(`Unknown name: ${name}`);
  return names;
}

const count = (text: string) => (/^[1-9]\d*$/.test(text) ? Number(text) : refuse(`Not a positive number: ${text}`));

const { values: options } = parseArgs({
  options: {
    links: { type: 'string' },
    rows: { type: 'string' },
    samples: { type: 'string', default: '3' },
    'listen-ms': { type: 'string', default: '3000' },
    'no-bare': { type: 'boolean' },
    trace: { type: 'boolean' },
    json: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
const samples = count(options.samples);
const listenMs = count(options['listen-ms']);
const chosenRows = chosen(options.rows, rows).map((name) => rows[name]);
const chosenLinks = chosen(options.links, links).map((name) => links[name]);

function median(values: number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

function cell({ unit }: Row, { samples, bare }: Figures, show: (values: number[]) => number[]): string {
  const text = (values: number[]) =>
    show(values)
      .map((value) => value.toFixed(unit === '%' ? 1 : 0))
      .join(' ');
  return text(samples) + (unit === '%' ? ' %' : '') + (bare.length > 0 ? ` (${text(bare)})` : '');
}

/** A cell that fails does not stop the others. */
async function measureRow(row: Row, songs: Song[], stage: Omit<Stage, 'shape'>): Promise<string[]> {
  const cells: string[] = [];
  for (const shape of chosenLinks) {
    const name = `${row.label} (${shape.label})`;
    try {
      const figures = await row.measure({ ...stage, shape }, songs);
      const target = row.targets[shape.column];
      if (options.json) console.log(JSON.stringify({ name, unit: row.unit, target, ...figures }));
      else console.error(`${name}: ${cell(row, figures, (all) => all)} ${figures.note}`);
      cells.push(cell(row, figures, (all) => [median(all)]));
    } catch (error) {
      if (!stage.browser.isConnected()) throw error;
      console.error(`${name} failed:`, error);
      process.exitCode = 1;
      cells.push('failed');
    }
  }
  return [row.label, ...cells, chosenLinks.map(({ column }) => row.targets[column]).join(', ')];
}

async function measure(onEnd: OnEnd): Promise<void> {
  const table = [['ms (bare element)', ...chosenLinks.map(({ label }) => label), 'target']];
  table.push(table[0].map(() => '---'));
  for (const [name, setUp] of Object.entries(setups)) {
    const own = chosenRows.filter(({ setup = 'alone' }) => setup === name);
    if (own.length === 0) continue;
    const setup = await setUp(onEnd);
    const albums = new Map<AlbumName | undefined, Song[]>();
    for (const album of new Set(own.map((row) => row.album))) {
      const songs = await setup.add((node) => (album ? addAlbum(node, album) : addShelves(node)));
      albums.set(album, songs);
      if (album) console.error(`album ${album}: ${Math.round(songs[0].bit_rate! / 1000)} kbit/s`);
    }
    for (const row of own) table.push(await measureRow(row, albums.get(row.album)!, { ...setup, listenMs }));
    await end();
  }
  if (!options.json) for (const line of table) console.log(`| ${line.join(' | ')} |`);
}

const endings: (() => unknown)[] = [];
let ending = Promise.resolve();
const end = () =>
  (ending = ending.then(async () => {
    while (endings.length > 0) await endings.pop()!();
  }));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => end().then(() => process.exit(130)));

if (options.help) console.log(usage);
else await measure((step) => endings.push(step)).finally(end);
