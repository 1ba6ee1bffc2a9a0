// SPDX-License-Identifier: AGPL-3.0-or-later
import { untrack } from 'svelte';

import type { ApiError } from '../api/client';
import { safety, type Finding, type Safety } from '../api/safety';
import { alerts, setAlerts } from './alerts.svelte';
import { poll } from './poll.svelte';

/** A check calls every member. */
const pollMs = 30_000;

const alertIds = (findings: Finding[]): string =>
  String(findings.flatMap(({ alert, id }) => (alert ? [id] : [])).sort());

const inProgress = ({ verdict, folders }: Safety): boolean =>
  verdict.state === 'copying' || folders.some((folder) => folder.online && folder.verdict === 'in_progress');

/** The safety report, kept current while the component that creates it is shown. */
export class SafetyCheck {
  report = $state.raw<Safety | null>(null);
  error = $state.raw<ApiError | null>(null);
  running = $state(false);
  #latest = 0;

  constructor() {
    void this.run();
    poll(this.run, pollMs, () => !this.running && this.report !== null && inProgress(this.report));
    // The banner is hidden on this page, so what it learns has to show here.
    $effect(() => {
      const known = alertIds(alerts());
      untrack(() => {
        if (!this.running && this.report && known !== alertIds(this.report.findings)) void this.run();
      });
    });
  }

  /** Supersedes a check that is running, which may have begun before the caller's change. */
  run = async (): Promise<void> => {
    const mine = ++this.#latest;
    this.running = true;
    try {
      const report = await safety();
      if (mine !== this.#latest) return;
      [this.report, this.error] = [report, null];
      setAlerts(report.findings);
    } catch (error) {
      if (mine !== this.#latest) return;
      this.error = error as ApiError;
    }
    this.running = false;
  };
}
