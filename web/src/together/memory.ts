// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Session } from './api';
import type { Seen } from './reconnect';

const choicesMax = 8;

interface Stored {
  choices: number[];
  ignoresNext: boolean;
  seen: Seen | null;
  upNext: number[];
}

/**
 * What this device last knew of its user's session while it was the output. After an outage or a reload, that tells
 * what has changed on either side. In localStorage, for all tabs.
 */
export class OutputMemory {
  constructor(private readonly key: string) {}

  /** Null once the listener has used the own queue. */
  get seen(): Seen | null {
    return this.#read().seen;
  }

  /** The ids of the entries that were added to Up next. */
  get upNext(): number[] {
    return this.#read().upNext;
  }

  note({ participants, revision, queue_version, timeline }: Session, upNext: number[]): void {
    const seen = { revision, queueVersion: queue_version, timeMs: timeline.time_ms };
    this.#write({ choices: this.#with(participants[0].chosen_by), seen, upNext });
  }

  /** With `unaware`, the listener could not know of the choice that the next reply shows, so it is void. */
  noteOwnUse(unaware: boolean): void {
    this.#write(unaware ? { seen: null, ignoresNext: true } : { seen: null });
  }

  /** Call with every reply's choice of the output. Each is obeyed once, so that a stale session cannot take over again. */
  isNew(choice: number): boolean {
    if (this.#read().ignoresNext) this.#write({ choices: this.#with(choice), ignoresNext: false });
    return !this.#read().choices.includes(choice);
  }

  #with(choice: number): number[] {
    return [...this.#read().choices.filter((one) => one !== choice), choice].slice(-choicesMax);
  }

  #read(): Stored {
    const stored = JSON.parse(localStorage.getItem(this.key) ?? 'null') as Stored | null;
    return stored ?? { choices: [], ignoresNext: false, seen: null, upNext: [] };
  }

  #write(change: Partial<Stored>): void {
    try {
      localStorage.setItem(this.key, JSON.stringify({ ...this.#read(), ...change }));
    } catch {
      // Full storage must not stop playback.
    }
  }
}
