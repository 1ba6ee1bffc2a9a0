// SPDX-License-Identifier: AGPL-3.0-or-later
// An album whose signal says which moment of it is sounding. The left channel is constant and the right one rises from
// the first song to the last, so their ratio gives the time to 10 ms at any volume and sample rate.
import type { BrowserContext, Page } from 'playwright-core';

import type { Song } from '../../src/api/types';
import { encode, encodeAs } from './encode';
import { tone, until, type KadenzaNode } from './node';

export const titles = ['One', 'Two', 'Three', 'Four'];
export const songS = 150;
const albumS = titles.length * songS;
const rate = 8_000;
const level = 30_000;

export async function uploadTimecode(node: KadenzaNode): Promise<Song[]> {
  const songs: Song[] = [];
  const wav = tone(0, songS, { rate, channels: 2 });
  for (const [index, title] of titles.entries()) {
    for (let i = 0; i < songS * rate; i += 1) {
      wav.writeInt16LE(level, 44 + 4 * i);
      wav.writeInt16LE(Math.round(level * ((2 * (index * songS + i / rate)) / albumS - 1)), 46 + 4 * i);
    }
    const tags = { title, artist: 'Clock', album: 'Timecode', track: String(index + 1) };
    songs.push((await node.upload(encode(wav, 'flac'), tags)) as Song);
  }
  return songs;
}

/** A WAV file whose left channel rises with the time. Noise in the right one puts most bytes into the middle third. */
export function ramp(): Buffer {
  const wav = tone(0, songS, { rate, channels: 2 });
  for (let i = 0; i < songS * rate; i += 1) {
    const share = i / (songS * rate);
    wav.writeInt16LE(Math.round(level * share), 44 + 4 * i);
    if (Math.floor(3 * share) === 1) wav.writeInt16LE(Math.round(level * Math.sin(i * i)), 46 + 4 * i);
  }
  return wav;
}

export async function uploadRamp(node: KadenzaNode): Promise<Song> {
  const mp3 = encodeAs(ramp(), 'libmp3lame', 'mp3', '-ar', '16000', '-q:a', '0', '-write_xing', '0');
  return (await node.upload(mp3, { title: 'Ramp', artist: 'Clock', album: 'Ramp' })) as Song;
}

/** The second of the ramp that the page's output carries. */
export const rampS = async (page: Page): Promise<number> =>
  ((await page.evaluate(latestSamples)).left[0] * 32_768 * songS) / level;

type Scope = { channels?: AnalyserNode[]; elements?: HTMLMediaElement[] };

/** Taps whatever the pages of `context` connect to their audio output. */
export async function tapOutput(context: BrowserContext): Promise<void> {
  await context.addInitScript(() => {
    const connect = AudioNode.prototype.connect as (this: AudioNode, to: AudioNode, output?: number) => AudioNode;
    AudioNode.prototype.connect = function (this: AudioNode, to: AudioNode) {
      if (this instanceof MediaElementAudioSourceNode) ((window as Scope).elements ??= []).push(this.mediaElement);
      if (to === this.context.destination) {
        const splitter = connect.call(this, this.context.createChannelSplitter(2));
        (window as Scope).channels = [0, 1].map(
          (channel) =>
            connect.call(splitter, new AnalyserNode(this.context, { fftSize: 128 }), channel) as AnalyserNode,
        );
      }
      return connect.call(this, to);
    } as AudioNode['connect'];
  });
}

/** Pauses the audio elements behind the player's back, as a phone does for a call. */
export const interrupt = (page: Page) => page.evaluate(() => (window as Scope).elements!.forEach((one) => one.pause()));

/** Runs in the page: the latest samples of both channels, and the times around their reading. */
function latestSamples() {
  const channels = (window as Scope).channels?.filter(({ context }) => context.state === 'running') ?? [];
  const beforeMs = Date.now();
  const [left = [], right = []] = channels.map((channel) => {
    const samples = new Float32Array(channel.fftSize);
    channel.getFloatTimeDomainData(samples);
    return [...samples].filter((_, at) => at % 32 === 0);
  });
  return { left, right, beforeMs, afterMs: Date.now() };
}

export interface Sound {
  title: string;
  positionS: number;
  gain: number;
  /** When the album would have begun to sound so now, on the machine's clock. Equal for outputs that are in step. */
  originMs: number;
}

export const spread = (values: number[]) => Math.max(...values) - Math.min(...values);

/** What the page's output carries now; null for silence. */
export async function sound(page: Page): Promise<Sound | null> {
  const { heard } = await until('a clean reading of the output', async () => {
    const { left, right, beforeMs, afterMs } = await page.evaluate(latestSamples);
    if (left.every((sample) => Math.abs(sample) < 1e-4)) return { heard: null };
    const times = left.map((sample, at) => ((right[at] / sample + 1) * albumS) / 2);
    // Not across a seek, nor from a page that lost the CPU while it read.
    if (!(spread(times) < 0.05) || afterMs - beforeMs > 10) return null;
    const timeS = Math.max(0, times[0]);
    return {
      heard: {
        title: titles[Math.floor(timeS / songS)],
        positionS: timeS % songS,
        gain: (left[0] * 32_768) / level,
        originMs: afterMs - timeS * 1000,
      },
    };
  });
  return heard;
}

/** Waits until the page sounds that song, at `fromS` or later. */
export async function sounds(page: Page, title: string, fromS = 0): Promise<Sound> {
  let heard: Sound | null = null;
  try {
    return await until(`${title} sounds from ${fromS} s on`, async () => {
      heard = await sound(page);
      return heard?.title === title && heard.positionS >= fromS ? heard : null;
    });
  } catch (cause) {
    const shown = await page.getByRole('region', { name: /^(Player|Listening session)$/ }).allInnerTexts();
    throw new Error(`${cause}; ${JSON.stringify({ heard, shown })}`, { cause });
  }
}

/** Waits for half a second of silence, which is longer than the gap of a seek. */
export async function fallsSilent(page: Page): Promise<void> {
  let since = Date.now();
  await until('silence', async () => {
    if (await sound(page)) since = Date.now();
    return Date.now() - since > 500;
  });
}
