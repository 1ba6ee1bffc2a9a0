// SPDX-License-Identifier: AGPL-3.0-or-later
import { SvelteMap } from 'svelte/reactivity';

import { getFromNode, offline, type ApiError } from '../api/client';
import type { Playlist } from '../api/personal';
import type { Song } from '../api/types';
import { t } from '../i18n/index.svelte';
import { middleware } from '../middleware.svelte';
import { downloadedPlaylists } from '../playlists/downloaded.svelte';
import { go } from '../router.svelte';
import { keptSong, keptSongs, putKept, removeKept, setSetting, setting, updateSetting, type KeptSong, type StoredPlaylist } from '../storage/database';
import { keptAudio, removeBytes } from '../storage/kept';
import { Explained } from '../ui/attempt';
import { toast } from '../ui/toasts.svelte';

/** After this many failures in a row the connection is taken to be down. */
const failuresMax = 3;
const retryMinMs = 15_000;
const retryMaxMs = 30 * 60_000;

function explainMissingWorker(): void {
  toast(t('kept.off'), { label: t('kept.why'), run: () => go('/certificate') });
}

/**
 * The songs kept in this browser for the time without a network. A wish for a song is stored before its download
 * begins, and stays until the song is here, is cancelled or has left the library. One loop works through the wishes.
 */
class Kept {
  songs = $state.raw<KeptSong[]>([]);
  /** Songs that are being fetched, with the share that is here. */
  readonly fetching = new SvelteMap<string, number>();
  #byId = $derived(new Map(this.songs.map((kept) => [kept.id, kept])));
  readonly #wanted = new SvelteMap<string, Song>();
  /** Wishes that have been in the database. If one is no longer there, another tab has ended it. */
  readonly #saved = new WeakSet<Song>();
  /** The wishes of all tabs at the last reload. */
  #storedWishes: ReadonlySet<string> = new Set();
  /** Wanted, and not here in any version. */
  readonly missing = $derived([...this.#wanted.values()].filter(({ id }) => !this.has(id)));
  /** Whether the loop is at work. Otherwise the missing songs wait for a retry. */
  running = $state(false);
  #transfer: { id: string; controller: AbortController } | null = null;
  /** Songs that the running loop has tried. */
  readonly #tried = new Set<string>();
  /** Songs whose failure the listener has been told. */
  readonly #reported = new Set<string>();
  #retry: ReturnType<typeof setTimeout> | undefined;
  #retryMs = retryMinMs;
  #converted = new Set<string>();
  /** These songs go with the last downloaded playlist that has them. */
  #playlistOnly = $state.raw<ReadonlySet<string>>(new Set());
  /**
   * Settles when the running removals end. Until then, their songs still look downloaded, so whatever stores a song
   * waits for this first, and then decides without another await.
   */
  #dropping = Promise.resolve();
  /** Tells other tabs that downloads were cancelled. */
  #tabs: BroadcastChannel | undefined;

  async start(): Promise<void> {
    this.#tabs ??= new BroadcastChannel('kadenza.downloads');
    this.#tabs.onmessage = () => void this.reload();
    const [wanted] = await Promise.all([setting('wanted').catch(() => []), this.reload()]);
    // The last page may have been closed after it stored a playlist, and before it stored the wishes for its songs.
    const unfinished = downloadedPlaylists.songs.filter(({ id }) => this.isPlaylistOnly(id) && !this.has(id));
    for (const song of [...unfinished, ...(wanted ?? [])]) if (this.#lacksAudio(song)) this.#wanted.set(song.id, song);
    for (const song of wanted ?? []) this.#saved.add(song);
    // Or during a removal.
    void this.#dropUnneeded();
  }

  /** Takes up what other tabs have downloaded or removed. What this tab changes meanwhile is newer. */
  async reload(): Promise<void> {
    const before = [this.songs, this.#playlistOnly];
    const saved = [...this.#wanted.values()].filter((song) => this.#saved.has(song));
    const [songs, playlistOnly, wanted] = await Promise.all([keptSongs(), setting('playlistOnly'), setting('wanted'), downloadedPlaylists.reload()]).catch(() => []);
    if (!songs) return;
    if (this.songs === before[0]) this.songs = songs;
    if (this.#playlistOnly === before[1]) this.#playlistOnly = new Set(playlistOnly);
    this.#storedWishes = new Set(wanted?.map(({ id }) => id));
    for (const song of saved) if (!this.#storedWishes.has(song.id) && this.#wanted.get(song.id) === song && !this.has(song.id)) this.#cancel(song.id);
  }

  has(id: string): boolean {
    return this.#byId.has(id);
  }

  get(id: string): KeptSong | undefined {
    return this.#byId.get(id);
  }

  isMissing(id: string): boolean {
    return this.#wanted.has(id) && !this.has(id);
  }

  /** Whether the song has newer audio than its download, or another cover or lyrics. */
  isOutdated(song: Song): boolean {
    const here = this.get(song.id)?.song;
    if (here?.audio_hash !== song.audio_hash) return !!here && (song.generation ?? 0) > (here.generation ?? 0);
    return here.cover_hash !== song.cover_hash || here.lyrics_hash !== song.lyrics_hash;
  }

  get bytes(): number {
    return this.songs.reduce((sum, kept) => sum + (kept.transcodedBytes ?? kept.song.size), 0);
  }

  isPlaylistOnly(id: string): boolean {
    return this.#playlistOnly.has(id);
  }

  /** Marks and playlists are stored whole, so a tab that has missed another's changes would undo them. */
  async #catchUp(): Promise<void> {
    await this.#dropping;
    await this.reload();
    await this.#dropping;
  }

  async keep(songs: Song[]): Promise<void> {
    if (middleware.missing) return explainMissingWorker();
    await this.#catchUp();
    await Promise.all([this.#mark(songs.map(({ id }) => id), false), this.#want(songs)]);
  }

  /** Removes downloads, except those that a downloaded playlist needs. */
  async release(ids: string[]): Promise<void> {
    await this.#catchUp();
    await Promise.all([this.#mark(ids, true), this.#dropUnneeded()]);
  }

  /** Follows the changes of a playlist if it is downloaded. A window without the focus may have missed another's. */
  async followPlaylist(playlist: Playlist): Promise<void> {
    await this.#dropping;
    await this.reload();
    await this.#storePlaylist(playlist, 'follow');
  }

  keepPlaylist(playlist: Playlist): Promise<void> {
    return this.#storePlaylist(playlist, 'keep');
  }

  async #storePlaylist(listed: Playlist, cause: 'keep' | 'follow'): Promise<void> {
    const isWanted = () => cause === 'keep' || downloadedPlaylists.has(listed.id);
    if (!isWanted()) return;
    if (middleware.missing) return explainMissingWorker();
    const playlist = await (await import('../playlists/rows')).forDownload(listed);
    // Meanwhile another tab may have stored playlists, and the listener may have removed the download.
    await this.#catchUp();
    if (!isWanted()) return;
    const declined = cause === 'follow' ? this.#declinedOf(playlist.id) : new Set();
    const songs = playlist.entries.map(({ song }) => song).filter(({ id, removed }) => !removed && !declined.has(id));
    const added = songs.map(({ id }) => id).filter((id) => !this.has(id) && !this.#wanted.has(id) && !this.#storedWishes.has(id));
    for (const entry of playlist.entries) entry.declined = declined.has(entry.song.id);
    // Writes commit in this order, so start() finds the marks of every stored playlist.
    await Promise.all([this.#mark(added, true), downloadedPlaylists.put(playlist), this.#dropUnneeded(), this.#want(songs)]);
  }

  /** The songs of a downloaded playlist whose own download the listener has removed. */
  #declinedOf(playlistId: string): Set<string> {
    const { entries } = downloadedPlaylists.get(playlistId)!;
    const ids = entries.filter(({ song, declined }) => declined || !song.removed).map(({ song }) => song.id);
    return new Set(ids.filter((id) => !this.has(id) && !this.#wanted.has(id) && !this.isPlaylistOnly(id)));
  }

  /** As with an album, the finished songs stay. */
  async cancelPlaylist(id: string): Promise<void> {
    await this.#catchUp();
    await this.releasePlaylist(id, downloadedPlaylists.get(id)?.entries.map(({ song }) => song));
  }

  /** The downloads of a playlist that its page or its stored version shows to be last copies. Needs no node. */
  knownLastCopies({ id, entries }: Playlist): Song[] {
    const rows: StoredPlaylist['entries'] = [...entries, ...(downloadedPlaylists.get(id)?.entries ?? [])];
    // A download that has not taken its song's new audio may be the last good copy.
    const isBehind = (song: Song) => this.isOutdated(song) && this.#lacksAudio(song);
    const last = rows.filter(({ song, absent }) => absent || song.removed || song.missing || isBehind(song));
    return last.map(({ song }) => song).filter((song) => this.isPlaylistOnly(song.id));
  }

  /** Finished downloads of the `spared` songs stay, as if the listener had chosen each. */
  async releasePlaylist(id: string, spared: Song[] = []): Promise<void> {
    const finished = spared.map((song) => song.id).filter((one) => this.has(one));
    await Promise.all([finished.length > 0 && this.#mark(finished, false), downloadedPlaylists.remove(id), this.#dropUnneeded()]);
  }

  #mark(ids: string[], playlistOnly: boolean): Promise<void> {
    const changed = new Set(ids);
    this.#playlistOnly = new Set([...this.#playlistOnly].filter((id) => !changed.has(id)).concat(playlistOnly ? ids : []));
    return setSetting('playlistOnly', [...this.#playlistOnly]);
  }

  #dropUnneeded(): Promise<void> {
    const needed = new Set(downloadedPlaylists.songs.map(({ id }) => id));
    return this.drop([...this.#playlistOnly].filter((id) => !needed.has(id)));
  }

  #lacksAudio(song: Song): boolean {
    const here = this.get(song.id);
    // A stale node lists the audio from before a replacement.
    if ((here?.song.generation ?? 0) > (song.generation ?? 0)) return false;
    return here?.song.audio_hash !== song.audio_hash || (this.#converted.has(song.id) && !here.transcodedBytes);
  }

  async #want(songs: Song[]): Promise<void> {
    const added = songs.filter((song) => this.#lacksAudio(song)).map((song) => $state.snapshot(song));
    if (added.length === 0) return;
    void navigator.storage?.persist?.();
    for (const song of added) {
      this.#wanted.set(song.id, song);
      this.#tried.delete(song.id);
    }
    await this.#storeWishes(added, new Set(added.map(({ id }) => id)));
    void this.resume();
  }

  /** Keeps the wishes of other tabs. On a full disk they last only as long as the page. */
  async #storeWishes(added: Song[], removed: ReadonlySet<string>): Promise<void> {
    const open = (song: Song) => !removed.has(song.id) && this.#lacksAudio(song);
    const written = await updateSetting('wanted', (stored = []) => [...stored.filter(open), ...added]).then(() => added, () => []);
    for (const song of written) this.#saved.add(song);
  }

  #unfinished(): Song[] {
    return [...this.#wanted.values(), ...this.songs.filter(({ hasDetails }) => !hasDetails).map(({ song }) => song)];
  }

  /** Downloads what is missing, one song after the other. What fails is retried with growing pauses. */
  async resume(): Promise<void> {
    if (this.running || middleware.missing || this.#unfinished().length === 0) return;
    this.running = true;
    clearTimeout(this.#retry);
    this.#tried.clear();
    let arrived = 0;
    for (let failures = 0; failures < failuresMax; ) {
      await this.#dropping;
      const song = this.#unfinished().find(({ id }) => !this.#tried.has(id));
      if (!song || offline.chosen()) break;
      this.#tried.add(song.id);
      const isNew = !this.has(song.id);
      failures = (await this.#attempt(song)) ? 0 : failures + 1;
      if (isNew && this.has(song.id)) arrived += 1;
    }
    this.running = false;
    if (arrived > 0 && this.missing.length === 0) toast(t('kept.done', { n: arrived }));
    if (arrived > 0) this.#retryMs = retryMinMs;
    this.#retry = setTimeout(() => void this.resume(), this.#retryMs);
    this.#retryMs = Math.min(retryMaxMs, 2 * this.#retryMs);
    await this.#storeWishes([], new Set());
  }

  /** Ends the running transfer. Its wish stays. */
  interrupt(): void {
    this.#transfer?.controller.abort();
  }

  async #attempt(song: Song): Promise<boolean> {
    const { id } = song;
    const controller = new AbortController();
    this.#transfer = { id, controller };
    // Another tab may be working through the same wishes, and its download must survive a failure here.
    let wrote = false;
    try {
      const { audioState, downloadAudio, downloadDetails } = await import('./download');
      const stored = await keptSong(id);
      if (stored && !this.has(id)) this.songs = [...this.songs, stored];
      const needsAudio = this.#wanted.has(id) && this.#lacksAudio(song);
      // Removed in another tab.
      if (!needsAudio && !stored) return await this.drop([id]).then(() => true);
      // If a folder's file rots without a backup, its download may be the last good copy.
      const state = needsAudio && stored && stored.song.audio_hash !== song.audio_hash ? await audioState(id, controller.signal) : 'intact';
      if (state === 'damaged' && this.#wanted.get(id) === song) {
        this.#wanted.delete(id);
        await this.#storeWishes([], new Set([id]));
      }
      if (state !== 'intact') return true;
      const transcodedBytes = needsAudio
        ? await downloadAudio(song, this.#converted.has(id), controller.signal, (share) => this.fetching.set(id, share))
        : this.get(id)?.transcodedBytes;
      wrote = true;
      const hasDetails = await downloadDetails(song);
      if (needsAudio && !(await keptAudio(id))) throw new Error('another tab has removed the audio');
      controller.signal.throwIfAborted();
      await this.#put({ id, song, keptAt: Date.now(), transcodedBytes, hasDetails });
      if (!this.#lacksAudio(this.#wanted.get(id) ?? song)) this.#wanted.delete(id);
      return needsAudio || hasDetails;
    } catch (error) {
      if (wrote && !this.has(id)) await Promise.all([removeKept(id), removeBytes(id)]).catch(() => {});
      if (!controller.signal.aborted) await this.#failed(song, error as Error);
      return controller.signal.aborted;
    } finally {
      this.#transfer = null;
      this.fetching.delete(id);
    }
  }

  async #failed(song: Song, failure: Error): Promise<void> {
    const text = failure instanceof Explained ? failure.message : t('kept.failed', { title: song.title });
    if (!this.#reported.has(song.id)) toast(failure.name === 'QuotaExceededError' ? t('kept.full') : text);
    this.#reported.add(song.id);
    // It may have been replaced or removed since the wish. Any other 404 comes from a stale node or a proxy.
    const now = await getFromNode<Song>(`/songs/${song.id}`).catch((error: ApiError) => (error.problem?.message_id === 'song_not_found' ? null : song));
    if (!this.#wanted.delete(song.id)) return;
    // At the end, so that a few songs of an offline node do not hold up the rest.
    if (now) this.#wanted.set(song.id, now);
    if (now && this.#saved.has(song)) this.#saved.add(now);
    if (now?.audio_hash !== song.audio_hash) await this.#storeWishes(now ? [now] : [], new Set([song.id]));
  }

  async #put(one: KeptSong): Promise<void> {
    this.songs = [...this.songs.filter(({ id }) => id !== one.id), one];
    await putKept(one);
  }

  /** Follows an edit of a downloaded song. */
  async refresh(song: Song): Promise<void> {
    await this.#dropping;
    const before = this.get(song.id);
    if (!before) return;
    if (before.song.audio_hash !== song.audio_hash) return this.#want([song]);
    const group_id = before.song.album_id === song.album_id ? before.song.group_id : undefined;
    await this.#put({ ...before, song: { group_id, ...song }, hasDetails: before.hasDetails && !this.isOutdated(song) });
    void this.resume();
  }

  /** Replaces a downloaded original that the browser turned out not to play. Tries once per page load. */
  async convert(song: Song): Promise<void> {
    await this.#dropping;
    const download = this.get(song.id);
    if (!download || download.transcodedBytes || this.#converted.has(song.id)) return;
    this.#converted.add(song.id);
    await this.#want([song]);
  }

  /** Removes downloads and cancels those in progress. */
  drop(ids: string[]): Promise<void> {
    const removal = this.#remove(ids);
    this.#dropping = Promise.allSettled([this.#dropping, removal]).then(() => {});
    return removal;
  }

  #cancel(id: string): void {
    this.#wanted.delete(id);
    if (this.#transfer?.id === id) this.interrupt();
  }

  async #remove(ids: string[]): Promise<void> {
    if (ids.length === 0) return;
    const removed = new Set(ids);
    const unfinished = ids.filter((id) => this.isMissing(id));
    for (const id of ids) this.#cancel(id);
    await this.#storeWishes([], removed);
    this.#tabs?.postMessage(null);
    const dropped = new Set(ids.filter((id) => this.has(id)));
    for (const id of dropped) await Promise.all([removeKept(id), removeBytes(id)]);
    // A page that is closed during a download may leave audio without a record.
    for (const id of unfinished) if (!(await keptSong(id))) await removeBytes(id);
    // A long removal gives other tabs time to change the stored marks.
    const unmark = (marks: string[] = []) => marks.filter((id) => !removed.has(id));
    this.#playlistOnly = new Set(unmark([...this.#playlistOnly]));
    await updateSetting('playlistOnly', unmark);
    this.songs = this.songs.filter((kept) => !dropped.has(kept.id));
  }
}

export const kept = new Kept();
