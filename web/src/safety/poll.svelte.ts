// SPDX-License-Identifier: AGPL-3.0-or-later

/** Calls `action` at intervals while the component is shown, the tab is visible and `wanted` holds. */
export function poll(action: () => unknown, intervalMs: number, wanted: () => boolean): void {
  $effect(() => {
    if (!wanted()) return;
    const timer = setInterval(() => document.hidden || action(), intervalMs);
    return () => clearInterval(timer);
  });
}
