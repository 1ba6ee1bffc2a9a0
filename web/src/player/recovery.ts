// SPDX-License-Identifier: AGPL-3.0-or-later
import { probeAudio, sources } from '../api/client';
import type { Deck, Mode } from './deck';

const retriesMs = [300, 700, 1_500, 3_000, 6_000, 12_000];

/** Why a song is given up. `offlineNodes` names the nodes that have it. */
export type Failure = { trouble: 'unreachable' | 'unplayable' } | { trouble: 'node_offline'; offlineNodes: string };

interface Actions {
  reload(mode: Mode): void;
  giveUp(failure: Failure): void;
  /** No node answers. True if another song plays instead. */
  skipToDownload(): boolean;
  /** Resets the recovery if it finds one. */
  playOtherCopy(nodeIsOffline: boolean, stillFails: () => boolean): Promise<void> | undefined;
}

/**
 * Decides what follows an error of the playing deck. An element reports an unknown codec, an error response and a
 * failed connection alike, so the node is asked which it was. A connection is retried with growing pauses. A format
 * gets two chances, since the connection may have just come back, and then gives way to the deck's next fallback.
 */
export class Recovery {
  #timer: ReturnType<typeof setTimeout> | undefined;
  #retries = 0;
  /** The element failed last time although the node served the file. */
  #wasServed = false;

  constructor(private readonly actions: Actions) {}

  /** Cancels the pending attempt and starts counting anew. */
  reset(): void {
    this.#timer = void clearTimeout(this.#timer);
    this.#retries = 0;
    this.#wasServed = false;
  }

  failed(deck: Deck): void {
    const { code } = deck.element.error ?? {};
    const undecodable = code === MediaError.MEDIA_ERR_DECODE;
    if (undecodable && deck.transcoding) return this.#fallBack(deck);
    if (this.#retries >= retriesMs.length) return this.actions.giveUp({ trouble: 'unreachable' });
    const probes = (undecodable || code === MediaError.MEDIA_ERR_SRC_NOT_SUPPORTED) && !deck.spliced;
    clearTimeout(this.#timer);
    const timer = (this.#timer = setTimeout(async () => {
      const verdict = probes ? await probeAudio(deck.song!, deck.transcoding) : 'unreachable';
      const isCurrent = () => timer === this.#timer;
      if (probes && verdict !== 'served' && isCurrent())
        await this.actions.playOtherCopy(typeof verdict === 'object', isCurrent);
      if (!isCurrent()) return;
      if (typeof verdict === 'object') return this.actions.giveUp({ trouble: 'node_offline', ...verdict });
      if (verdict === 'refused') return this.actions.giveUp({ trouble: 'unplayable' });
      if (verdict === 'unreachable' && this.actions.skipToDownload()) return;
      if (verdict === 'served' && (undecodable || this.#wasServed)) return this.#fallBack(deck);
      this.#wasServed = verdict === 'served';
      this.actions.reload(verdict === 'unreachable' && !undecodable ? deck.resumeMode : deck.retryMode);
    }, retriesMs[this.#retries++]));
    void this.#leaveIfCorrupt(deck.song!.id, () => timer === this.#timer);
  }

  /** Runs beside the retries, which a node that does not answer must not delay. */
  async #leaveIfCorrupt(id: string, isCurrent: () => boolean): Promise<void> {
    const { corrupt } = await sources(id).catch(() => ({ corrupt: false }));
    if (!corrupt || !isCurrent()) return;
    clearTimeout(this.#timer);
    await this.actions.playOtherCopy(false, isCurrent);
    if (isCurrent()) this.actions.giveUp({ trouble: 'unplayable' });
  }

  #fallBack({ fallbackMode }: Deck): void {
    this.reset();
    if (fallbackMode) this.actions.reload(fallbackMode);
    else this.actions.giveUp({ trouble: 'unplayable' });
  }
}
