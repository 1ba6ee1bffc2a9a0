// SPDX-License-Identifier: AGPL-3.0-or-later
// Albums whose samples can be recognised, and a recording of the player's output. For Chromium and Firefox.
import type { Song } from '../../src/api/types';
import { encode } from './encode';
import { tone, type KadenzaNode } from './node';

/** No track is a whole number of any codec's frames. */
export const lengths = [70_001, 61_337, 66_123];
export const joins = [lengths[0], lengths[0] + lengths[1]];
export const total = joins[1] + lengths[2];

/** Cuts one signal into the tracks "Part 1", "Part 2" and so on. Resolves to the album's id. */
export async function uploadAlbum(
  node: KadenzaNode,
  format: string,
  rate: number,
  sample: (index: number) => number,
  parts = lengths,
): Promise<string> {
  let start = 0;
  let id = '';
  for (const [index, length] of parts.entries()) {
    const wav = tone(0, length / rate, { rate });
    for (let i = 0; i < length; i += 1) wav.writeInt16LE(Math.round(sample(start + i)), 44 + 2 * i);
    start += length;
    ({ id } = await node.upload(encode(wav, format), {
      title: `Part ${index + 1}`,
      artist: 'Gapless',
      album: `${format} ${parts[0]}`,
      track: String(index + 1),
    }));
  }
  return (await node.api<Song>(`/songs/${id}`)).album_id!;
}

export const tapModule = `registerProcessor('tap', class extends AudioWorkletProcessor {
  process([[samples]]) { this.port.postMessage(samples?.slice() ?? new Float32Array(128)); return true; } })`;

/** Runs in the page before it plays. Records on the audio thread, so that a busy machine loses no block. */
export async function record({ sampleRate, tapUrl }: { sampleRate: number; tapUrl: string }): Promise<void> {
  const heard: Float32Array[] = [];
  const context = new AudioContext({ sampleRate, latencyHint: 'playback' });
  await context.audioWorklet.addModule(tapUrl);
  const tap = new AudioWorkletNode(context, 'tap');
  tap.port.onmessage = ({ data }) => heard.push(data);
  tap.connect(context.destination);
  Object.defineProperty(context, 'destination', { value: tap });
  Object.assign(window, {
    heard,
    AudioContext: function () {
      return context;
    },
  });
}

/** Runs in the page. Delays playback until a short album is all buffered: a busy machine might not keep ahead of it. */
export function bufferFirst(): void {
  const { play } = HTMLMediaElement.prototype;
  HTMLMediaElement.prototype.play = async function () {
    while (!(this.duration < 60)) await new Promise((done) => setTimeout(done, 50));
    return play.call(this);
  };
}

/** Runs in the page: the recording in 16-bit steps, comma-separated, once the output is silent. */
export async function recording(): Promise<string> {
  const { heard } = window as unknown as { heard: Float32Array[] };
  const length = heard.length;
  if (length === 0) throw new Error('the audio output never started');
  while (heard.length < length + 100 || heard.slice(-100).some((block) => block.some(Boolean)))
    await new Promise((done) => setTimeout(done, 50));
  return heard.flatMap((block) => [...block].map((sample) => Math.round(sample * 32_768))).join();
}

/** Each sample says where it belongs, and none is 0. */
export const period = 15_000;
export const counter = (index: number) => 1 + (index % period);

/** The places where a sample of `counter` is lost or repeated, and the joins with silence. A busy machine may add silence elsewhere. */
export function faults(samples: number[], from = 0): string[] {
  const found: string[] = [];
  let index = from;
  samples.forEach((sample, at) => {
    if (sample === 0 || found.length > 3) return;
    if (sample !== counter(index)) found.push(`${sample} instead of ${counter(index)} at ${index}`);
    if (joins.includes(index) && samples[at - 1] === 0) found.push(`silence at ${index}`);
    index += 1;
  });
  return [...found, `ends at ${index}`];
}

/** A low tone, which survives lossy encoding. */
export const hum = (rate: number) => (index: number) => 12_000 * Math.sin((2 * Math.PI * 100 * index) / rate);

/**
 * How a recording of `hum` differs from it. `atJoins`, the RMS error around each join, shows a shift of a few samples;
 * `extra`, the samples too many, shows a shift by whole periods.
 */
export function humErrors(samples: number[], rate: number): { extra: number; atJoins: number[] } {
  const sound = samples.filter((sample, at) => sample !== 0 || (samples[at - 1] && samples[at + 1]));
  const error = (from: number, shift: number) =>
    Math.sqrt(
      sound
        .slice(from + shift, from + shift + 2_000)
        .reduce((sum, one, i) => sum + (one - hum(rate)(from + i)) ** 2, 0) / 2_000,
    );
  const errors = Array.from({ length: 401 }, (_, by) => error(30_000, by - 200));
  const shift = errors.indexOf(Math.min(...errors)) - 200;
  return { extra: sound.length - total, atJoins: joins.map((join) => Math.round(error(join - 1_000, shift))) };
}
