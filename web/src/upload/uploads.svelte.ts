// SPDX-License-Identifier: AGPL-3.0-or-later
import { SvelteMap } from 'svelte/reactivity';

import { ApiError } from '../api/client';
import type { Uploaded } from '../api/types';
import { t } from '../i18n/index.svelte';
import { serverText } from '../i18n/server';
import { middleware } from '../middleware.svelte';
import { errorText } from '../ui/attempt';
import { fullPath, type Located, type Scan } from './files';
import { comparable } from './ignore';
import { Images } from './images';
import { isPicture, isSidecarText } from './names';
import { groupByFolder, planFolder, type Plan, type PlanOptions } from './plan';
import { playlistsAmong, syncPlaylists } from './playlists';
import { Refused, send, sentBefore, worthRetry, type Sent } from './send';
import { rememberSource, saveSources } from './sources';
import { Speed } from './speed';
import { attempts, ProxyLimit, Uplink } from './uplink';
import { Upload, type Batch, type Outcome } from './upload.svelte';

const atOnce = 3;
const pauseMs = 800;

const pause = (attempt: number) => new Promise((done) => setTimeout(done, pauseMs * (attempt + 1)));

function outcomeOf({ song, added, updated, same_audio, differences = [] }: Uploaded): Outcome {
  if (song.removed) return 'removed';
  if (added || updated) return added ? 'added' : 'updated';
  if (!same_audio && !differences.includes('audio')) return 'other_audio';
  return differences.length > 0 ? 'differs' : 'there';
}

/** Uploads one folder after the other, some songs at a time, and keeps what became of each. Lives as long as the page. */
class Uploads {
  all = $state.raw<Upload[]>([]);
  /** Files that are neither audio nor used as a cover, lyrics or CUE sheet: the reason, by path. */
  readonly ignored = new SvelteMap<string, string>();
  hiddenFolders = $state.raw<string[]>([]);
  bytesPerSecond = $state(0);
  #speed = new Speed();
  #images = new Images();
  #uplink = new Uplink();
  #waiting: Batch[] = [];
  #playlists: Located[] = [];
  #working = false;

  get bytes(): number {
    return this.all.reduce((sum, one) => sum + one.size, 0);
  }
  get sent(): number {
    return this.all.reduce((sum, one) => sum + (one.over ? one.size : Math.min(one.sent, one.size)), 0);
  }
  get active(): boolean {
    return this.all.some((one) => !one.over);
  }
  count(...outcomes: Outcome[]): number {
    return this.all.filter((one) => outcomes.includes(one.outcome)).length;
  }

  add(scan: Scan): void {
    void scan.applyIgnoreFiles().then((excluded) => {
      for (const path of excluded) this.ignored.set(path, t('upload.excluded'));
      this.#add(scan);
    });
  }

  #add(scan: Scan): void {
    this.#playlists.push(...playlistsAmong(scan.others));
    for (const other of scan.others) {
      const { name } = other.file;
      this.ignored.set(fullPath(other), t(isPicture(name) ? 'upload.unused_picture' : isSidecarText(name) ? 'upload.unused_text' : 'upload.not_audio'));
    }
    this.hiddenFolders = [...this.hiddenFolders, ...[...scan.hiddenFolders].filter((name) => !this.hiddenFolders.includes(name))];
    const added = scan.found.map((found) => new Upload(found));
    const byFile = new SvelteMap(added.map((upload) => [upload.file, upload]));
    for (const folder of groupByFolder(scan.found.filter(({ kind }) => kind === 'audio'), scan.others)) {
      const batch = { ...folder, options: { guess: false, encoding: '' }, uploads: folder.audio.map(({ file }) => byFile.get(file)!) };
      for (const upload of batch.uploads) upload.batch = batch;
      this.#waiting.push(batch);
    }
    this.all = [...this.all, ...added];
    void this.#work();
  }

  cancel(upload: Upload): void {
    upload.controller.abort();
    if (upload.outcome === 'waiting') upload.outcome = 'cancelled';
  }
  cancelAll(): void {
    this.#playlists = [];
    for (const upload of this.all) if (!upload.over) this.cancel(upload);
  }

  /** Sends a file once more, with what was filled in or agreed to. */
  retry(upload: Upload, consent = upload.consent): void {
    Object.assign(upload, { controller: new AbortController(), consent, sent: 0, why: '', outcome: 'waiting' });
    if (!this.#waiting.includes(upload.batch!)) this.#waiting.unshift(upload.batch!);
    queueMicrotask(() => void this.#work());
  }
  retryAll(outcomes: Outcome[], consent?: 'update'): void {
    for (const upload of this.all) if (outcomes.includes(upload.outcome)) this.retry(upload, consent);
  }

  /** Plans these uploads again, with guessed tags or a chosen encoding. */
  replan(some: Upload[], options: Partial<PlanOptions>): void {
    for (const upload of some) {
      Object.assign(upload.batch!.options, options);
      Object.assign(upload, { planned: null, tags: {} });
      this.retry(upload);
    }
  }

  /** Forgets what is over. */
  clear(): void {
    this.all = this.all.filter((one) => !one.over);
    this.ignored.clear();
    this.hiddenFolders = [];
  }

  async #work(): Promise<void> {
    if (this.#working) return;
    this.#working = true;
    this.#uplink = new Uplink();
    for (let batch = this.#waiting.shift(); batch; batch = this.#waiting.shift()) {
      if (batch.uploads.some((one) => !one.over && !one.planned)) await this.#plan(batch);
      await Promise.all(Array.from({ length: atOnce }, () => this.#sendFrom(batch)));
      for (const { file } of batch.audio) this.#images.release(file);
      saveSources();
    }
    this.#working = false;
    this.bytesPerSecond = 0;
    await this.#importPlaylists(this.#playlists.splice(0));
  }

  async #importPlaylists(playlists: Located[]): Promise<void> {
    const songs = new SvelteMap<string, string>();
    for (const { found, song, planned } of this.all) if (song && !planned?.cut) songs.set(comparable(fullPath(found)), song.id);
    const errors = await syncPlaylists(playlists, songs);
    for (const playlist of playlists) {
      if (errors.has(playlist)) this.ignored.set(fullPath(playlist), errorText(errors.get(playlist)));
      else this.ignored.delete(fullPath(playlist));
    }
  }

  async #plan(batch: Batch): Promise<void> {
    const unplanned = () => batch.uploads.filter((one) => !one.over && !one.planned);
    for (let attempt = 0; unplanned().length > 0; attempt += 1) {
      try {
        return this.#apply(batch, await planFolder(batch, batch.options));
      } catch (error) {
        if (worthRetry(error) && attempt + 1 < attempts) await pause(attempt);
        else for (const upload of unplanned()) Object.assign(upload, { outcome: 'failed', why: errorText(error) });
      }
    }
  }

  #apply(batch: Batch, plan: Plan): void {
    const files = [...batch.audio, ...batch.sidecars];
    const spare = batch.audio.map(({ file }) => batch.uploads.filter((one) => one.file === file));
    const last: Upload[] = [];
    const ordered: Upload[] = [];
    for (const song of plan.songs) {
      const previous = last[song.file] as Upload | undefined;
      const upload = spare[song.file].shift() ?? this.#addTrack(previous!);
      ordered.push((last[song.file] = upload));
      if (song.cut) upload.size = upload.file.size / plan.songs.filter(({ file }) => file === song.file).length;
      if (upload.planned) continue;
      upload.planned = song;
      upload.after = [previous, ordered[song.after ?? -1]].filter((one) => one !== undefined);
      upload.warnings = [...(song.warning_messages ?? []), ...plan.warnings.filter(({ file }) => file === song.file && !previous)].map(serverText);
      if (song.error && !upload.over) Object.assign(upload, { outcome: song.encodings?.length ? 'encoding' : 'refused', why: song.encodings?.length ? '' : serverText(song.error) });
    }
    for (const [index, left] of spare.entries())
      for (const upload of left.filter((one) => !one.over))
        Object.assign(upload, { outcome: 'refused', why: serverText(plan.warnings.find(({ file }) => file === index) ?? t('upload.unreadable')) });
    batch.uploads = [...ordered, ...spare.flat()];
    for (const index of plan.used) this.ignored.delete(fullPath(files[index]));
    for (const warning of plan.warnings) if (warning.file >= batch.audio.length) this.ignored.set(fullPath(files[warning.file]), serverText(warning));
  }

  /** A further track of the CUE image that `previous` is cut from. */
  #addTrack(previous: Upload): Upload {
    const upload = new Upload(previous.found);
    upload.batch = previous.batch;
    if (previous.outcome === 'cancelled') upload.outcome = 'cancelled';
    const at = this.all.indexOf(previous) + 1;
    this.all = [...this.all.slice(0, at), upload, ...this.all.slice(at)];
    return upload;
  }

  /** A song that has to wait for another is taken up by the worker that finishes that one. */
  async #sendFrom(batch: Batch): Promise<void> {
    for (;;) {
      const upload = batch.uploads.find((one) => one.outcome === 'waiting' && one.planned && one.after.every((other) => other.over || !other.planned));
      if (!upload) return;
      upload.outcome = 'sending';
      try {
        const answer = (await this.#known(upload)) ?? (await this.#sendSomewhere(upload));
        if (answer.source && !upload.planned!.cut) rememberSource(upload.found, answer.source);
        const warnings = [...upload.warnings, ...(answer.warning_messages ?? []).map(serverText).filter((text) => !upload.warnings.includes(text))];
        Object.assign(upload, { song: answer.song, searchable: answer.searchable, replicated: answer.replicated ?? true, differences: answer.differences ?? [], warnings, outcome: outcomeOf(answer) });
      } catch (error) {
        this.#settle(upload, error);
      }
    }
  }

  /** The answer without an upload, if the library has this very file and lacks nothing that its folder adds. */
  async #known(upload: Upload): Promise<Sent | null> {
    const { cut, cover, lyrics, artist_picture, match } = upload.planned!;
    if (cut || upload.consent || match === 'exact' || artist_picture !== undefined) return null;
    const known = await sentBefore(upload.file, upload.request().query, upload.controller.signal);
    const adds = known && ((cover !== undefined && !known.song.cover_hash) || (lyrics && !known.song.lyrics_hash));
    return adds && !known.song.removed ? null : known;
  }

  #settle(upload: Upload, error: unknown): void {
    if (upload.controller.signal.aborted) {
      upload.outcome = 'cancelled';
    } else if (error instanceof Refused && error.missing.length > 0) {
      upload.missing = error.missing;
      // A guess must not replace a tag that the file has.
      const [first, second] = error.missing;
      upload.tags = { ...(second ? error.guess : { [first]: error.guess[first] ?? '' }), ...upload.tags };
      upload.outcome = 'untagged';
    } else {
      const { status, detail } = error as ApiError;
      upload.why = status === 415 || status === 422 ? t(status === 415 ? 'upload.bad_format' : 'upload.damaged', { detail }) : errorText(error);
      upload.outcome = worthRetry(error) || error instanceof ProxyLimit ? 'failed' : 'refused';
    }
  }

  #sendSomewhere(upload: Upload): Promise<Sent> {
    const { file, planned, controller: { signal } } = upload;
    const hasExpired = (error: unknown) => !!planned!.cut && error instanceof ApiError && error.status === 404;
    const sendTo = async (node: string, report: (bytes: number) => void) => {
      let shown = 0;
      const onprogress = (bytes: number) => {
        report(bytes);
        this.bytesPerSecond = this.#speed.add(Math.max(0, bytes - shown), performance.now());
        shown = bytes;
        upload.sent = (bytes * upload.size) / file.size;
      };
      try {
        const { sidecars, query } = upload.request();
        if (!planned!.cut) return await send(node, new Blob([sidecars, file]), query, signal, onprogress);
        query.set('image', await this.#images.idAt(node, file, signal, onprogress));
        upload.sent = upload.size;
        return await send(node, sidecars, query, signal, () => {});
      } catch (error) {
        if (hasExpired(error)) this.#images.release(file);
        upload.sent = 0;
        throw error;
      }
    };
    return this.#uplink.send({ size: file.size, signal, nodes: () => middleware.nodes(), send: sendTo, canRetry: hasExpired, pause });
  }
}

export const uploads = new Uploads();

addEventListener('beforeunload', (event) => uploads.active && event.preventDefault());
