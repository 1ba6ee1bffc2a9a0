// SPDX-License-Identifier: AGPL-3.0-or-later
import { SvelteMap } from 'svelte/reactivity';

import { audioPath, coverUrl, downloadUrl } from '../api/client';
import type { Playlist } from '../api/personal';
import type { Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { middleware } from '../middleware.svelte';
import { downloadTranscoding, type Transcoding } from '../player/transcoding';
import { downloadedPlaylists } from '../playlists/downloaded.svelte';
import { keptSongs, putKept, removeKept, setSetting, setting, type KeptSong } from '../storage/database';
import { putBytes, removeBytes } from '../storage/kept';
import { toast } from '../ui/toasts.svelte';
import { hashOf } from './base32';
import { isPlayable, withFlacLength } from './playable';
import { transfer } from './transfer';

const coverPixels = 768;
/** After this many failures in a row the connection is taken to be down. */
const failuresMax = 3;

function explainMissingWorker(): void {
  toast(t('kept.off'), { label: t('kept.why'), run: async () => (await import('../router.svelte')).go('/certificate') });
}

/** The songs kept in this browser for the time without a network. */
class Kept {
  songs = $state.raw<KeptSong[]>([]);
  /** Songs that are being fetched, with the share that is here. */
  readonly fetching = new SvelteMap<string, number>();
  #byId = $derived(new Map(this.songs.map((kept) => [kept.id, kept])));
  #transfers = new Map<string, AbortController>();
  #converted = new Set<string>();
  /** These songs go with the last downloaded playlist that has them. */
  #playlistOnly = $state.raw<ReadonlySet<string>>(new Set());

  async start(): Promise<void> {
    const [songs, playlistOnly] = await Promise.all([keptSongs(), setting('playlistOnly')]).catch(() => []);
    this.songs = songs ?? [];
    this.#playlistOnly = new Set(playlistOnly);
  }

  has(id: string): boolean {
    return this.#byId.has(id);
  }

  get(id: string): KeptSong | undefined {
    return this.#byId.get(id);
  }

  get bytes(): number {
    return this.songs.reduce((sum, kept) => sum + (kept.transcodedBytes ?? kept.song.size), 0);
  }

  isPlaylistOnly(id: string): boolean {
    return this.#playlistOnly.has(id);
  }

  async keep(songs: Song[]): Promise<void> {
    if (middleware.missing) return explainMissingWorker();
    await Promise.all([this.#mark(songs.map(({ id }) => id), false), this.#fetchMissing(songs)]);
  }

  /** Removes downloads, except those that a downloaded playlist needs. */
  async release(ids: string[]): Promise<void> {
    await Promise.all([this.#mark(ids, true), this.#dropUnneeded()]);
  }

  /** Downloads a playlist, or follows its changes. */
  async keepPlaylist(playlist: Playlist): Promise<void> {
    if (middleware.missing) return explainMissingWorker();
    const songs = playlist.entries.map(({ song }) => song);
    const added = songs.map(({ id }) => id).filter((id) => !this.has(id) && !this.fetching.has(id));
    await Promise.all([downloadedPlaylists.put(playlist), this.#mark(added, true), this.#dropUnneeded(), this.#fetchMissing(songs)]);
  }

  async releasePlaylist(id: string): Promise<void> {
    await Promise.all([downloadedPlaylists.remove(id), this.#dropUnneeded()]);
  }

  #mark(ids: string[], playlistOnly: boolean): Promise<void> {
    const changed = new Set(ids);
    this.#playlistOnly = new Set([...this.#playlistOnly].filter((id) => !changed.has(id)).concat(playlistOnly ? ids : []));
    return setSetting('playlistOnly', [...this.#playlistOnly]);
  }

  #dropUnneeded(): Promise<void> {
    const needed = new Set(downloadedPlaylists.songIds);
    return this.drop([...this.#playlistOnly].filter((id) => !needed.has(id)));
  }

  /** Fetches songs one after the other; each original is checked against the hash that names its audio. */
  async #fetchMissing(songs: Song[], convert = false): Promise<void> {
    void navigator.storage?.persist?.();
    const wanted = songs.filter((song) => (convert || this.get(song.id)?.song.audio_hash !== song.audio_hash) && !this.fetching.has(song.id));
    for (const song of wanted) this.fetching.set(song.id, 0);
    let kept = 0;
    let failures = 0;
    for (const song of wanted) {
      if (!this.fetching.has(song.id)) continue;
      const controller = new AbortController();
      this.#transfers.set(song.id, controller);
      try {
        if (failures >= failuresMax) continue;
        await this.#fetch(song, downloadTranscoding(song, convert), controller.signal);
        kept += 1;
        failures = 0;
      } catch (error) {
        if (controller.signal.aborted) continue;
        const full = (error as Error).name === 'QuotaExceededError';
        failures += full ? failuresMax : 1;
        toast(full ? t('kept.full') : t('kept.failed', { title: song.title }));
      } finally {
        this.#transfers.delete(song.id);
        this.fetching.delete(song.id);
      }
    }
    if (kept > 0) toast(t('kept.done', { n: kept }));
  }

  /** Follows an edit of a downloaded song. */
  async refresh(song: Song): Promise<void> {
    const before = this.get(song.id);
    if (!before) return;
    if (before.song.audio_hash !== song.audio_hash) return this.#fetchMissing([song]);
    const one = { ...before, song };
    await putKept(one);
    this.songs = this.songs.map((kept) => (kept === before ? one : kept));
  }

  /** Replaces a downloaded original that the browser turned out not to play. Tries once per page load. */
  async convert(song: Song): Promise<void> {
    const download = this.get(song.id);
    if (!download || download.transcodedBytes || this.#converted.has(song.id)) return;
    this.#converted.add(song.id);
    await this.#fetchMissing([song], true);
  }

  /** Removes downloads and cancels those in progress. */
  async drop(ids: string[]): Promise<void> {
    for (const id of ids) {
      this.fetching.delete(id);
      this.#transfers.get(id)?.abort();
    }
    const dropped = new Set(ids.filter((id) => this.has(id)));
    for (const id of dropped) await Promise.all([removeKept(id), removeBytes(id)]);
    await this.#mark(ids, false);
    this.songs = this.songs.filter((kept) => !dropped.has(kept.id));
  }

  async #fetch(song: Song, transcoding: Transcoding | null, signal: AbortSignal): Promise<void> {
    const expected = transcoding?.bitrate ? (transcoding.bitrate * song.duration_ms) / 8 : song.size;
    let audio = await transfer({
      url: async () => downloadUrl(await middleware.liveNode(), audioPath(song.id, transcoding), transcoding ?? {}),
      size: transcoding ? null : song.size,
      signal,
      onprogress: (bytes) => signal.aborted || this.fetching.set(song.id, Math.min(1, bytes / expected)),
    });
    if (!transcoding && (await hashOf(audio)) !== song.audio_hash) throw new Error('these are not the bytes of the song');
    if (!transcoding && !(await isPlayable(song, audio))) return this.#fetch(song, downloadTranscoding(song, true), signal);
    if (transcoding?.format === 'flac') audio = await withFlacLength(audio, song.duration_ms);
    const cover = song.cover_hash ? await fetch(coverUrl(song.id, coverPixels, song.cover_hash)).catch(() => null) : null;
    signal.throwIfAborted();
    await putBytes(song.id, new Response(audio, { headers: { 'Content-Type': audio.type } }), cover?.ok ? cover : null);
    const one = { id: song.id, song: $state.snapshot(song), keptAt: Date.now(), transcodedBytes: transcoding ? audio.size : undefined };
    await putKept(one);
    this.songs = [...this.songs.filter((kept) => kept.id !== song.id), one];
  }
}

export const kept = new Kept();
