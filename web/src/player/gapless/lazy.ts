// SPDX-License-Identifier: AGPL-3.0-or-later
type Streaming = typeof import('./streaming');

/** Null until `loadStreaming()` has succeeded. */
export let streaming: Streaming | null = null;

export const loadStreaming = async (): Promise<Streaming> => (streaming = await import('./streaming'));
