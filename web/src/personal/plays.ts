// SPDX-License-Identifier: AGPL-3.0-or-later
// Reports plays. Those made offline wait in localStorage; the server counts a repeated report once.
import { access, ApiError } from '../api/client';
import { reportPlays, type Play } from '../api/personal';

const waitingMax = 5_000;
const batch = 100;
const countsAfterS = 240;
const lateStartS = 3;

const neededS = (durationS: number) => Math.min(durationS / 2, countsAfterS);

const keyFor = (user: string) => `kadenza.plays.${user}`;

function waiting(user: string): Play[] {
  try {
    return JSON.parse(localStorage.getItem(keyFor(user)) ?? '[]') as Play[];
  } catch {
    return [];
  }
}

export function recordPlay(user: string, play: Play): void {
  localStorage.setItem(keyFor(user), JSON.stringify([...waiting(user), play].slice(-waitingMax)));
  void sendPlays(user);
}

export async function sendPlays(user: string, size = batch): Promise<void> {
  const { token } = access;
  for (let plays = waiting(user).slice(0, size); plays.length > 0; plays = waiting(user).slice(0, size)) {
    try {
      await reportPlays(plays);
    } catch (error) {
      if (!(error instanceof ApiError) || ![400, 404].includes(error.status)) return;
      // One removed song must not cost the other plays.
      if (plays.length > 1) return sendPlays(user, 1);
    }
    const sent = (play: Play) => plays.some(({ song, time }) => song === play.song && time === play.time);
    localStorage.setItem(keyFor(user), JSON.stringify(waiting(user).filter((play) => !sent(play))));
    // The remaining plays are not the next user's.
    if (access.token !== token) return;
  }
}

/** Decides when a song counts as played: after half of it or four minutes. Skipped parts do not count. */
export class PlayCounter {
  #key: number | null = null;
  #timeS = 0;
  #heardS = 0;
  #counted = false;

  /** A play is dated from its start, as scrobbling services expect. */
  get heardMs(): number {
    return Math.round(this.#heardS * 1000);
  }

  /** Takes a position that was reached in silence. A step back is left to `observe`, as it may be a new play. */
  skipTo(timeS: number): void {
    this.#timeS = Math.max(this.#timeS, timeS);
  }

  /** The user's other device has played the entry up to here, and has counted it if that was enough. */
  takeOver(key: number, timeS: number, durationS: number): void {
    this.#counted = (key === this.#key && this.#counted) || timeS >= neededS(durationS);
    [this.#key, this.#timeS, this.#heardS] = [key, timeS, timeS];
  }

  /** Takes the position of a queue entry; true once per play. */
  observe(key: number, timeS: number, durationS: number): boolean {
    const stepS = timeS - this.#timeS;
    // In a session, a song that repeats may begin a little late.
    const restarted = stepS < -1 && timeS < (this.#timeS > durationS - lateStartS ? lateStartS : 1);
    if (key !== this.#key || restarted) [this.#key, this.#heardS, this.#counted] = [key, 0, false];
    else if (stepS > 0 && stepS < 2) this.#heardS += stepS;
    this.#timeS = timeS;
    if (this.#counted || this.#heardS === 0 || this.#heardS < neededS(durationS)) return false;
    return (this.#counted = true);
  }
}
