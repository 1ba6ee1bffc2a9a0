// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Finding } from '../api/safety';

type Seen = Pick<Finding, 'id' | 'since' | 'severity' | 'files' | 'albums'>;

/** A problem that ends and returns has another `since`. Its wording does not count, as it may have a running time. */
const covers = (seen: Seen, now: Finding): boolean =>
  seen.id === now.id &&
  seen.since === now.since &&
  (seen.severity === 'error' || now.severity !== 'error') &&
  (now.files ?? 0) <= (seen.files ?? 0) &&
  (now.albums ?? []).every((album) => seen.albums?.includes(album));

/** The alerts that a user has dismissed in this browser. Each stays hidden until it gets worse. */
export class Dismissed {
  readonly #key: string;
  #seen = $state.raw<Seen[]>([]);

  constructor(user: string) {
    this.#key = `kadenza.dismissed.${user}`;
    try {
      this.#seen = (JSON.parse(localStorage.getItem(this.#key) ?? '[]') as Seen[]).filter(({ id }) => id);
    } catch {
      // Unreadable, so every alert shows.
    }
  }

  hides(alert: Finding): boolean {
    return this.#seen.some((seen) => covers(seen, alert));
  }

  set(alerts: Finding[]): void {
    this.#seen = alerts.map(({ id, since, severity, files, albums }) => ({ id, since, severity, files, albums }));
    localStorage.setItem(this.#key, JSON.stringify(this.#seen));
  }
}
