// SPDX-License-Identifier: AGPL-3.0-or-later
// All that the first view loads of devices and sessions. The rest comes with `index.ts`.
export { nowPlayingTopic, watch } from './topics.svelte';

class Live {
  parts = $state.raw<typeof import('./index')>();
}

export const live = new Live();
