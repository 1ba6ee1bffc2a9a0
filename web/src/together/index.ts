// SPDX-License-Identifier: AGPL-3.0-or-later
// The bundle of devices and listening sessions. Import it dynamically.
export { start } from './current.svelte';
export { playsElsewhere, statusText } from './status';
export { default as DevicesButton } from './DevicesButton.svelte';
export { default as OpenSessions } from './OpenSessions.svelte';
export { default as SessionBar } from './SessionBar.svelte';
export { default as SoundBar } from './SoundBar.svelte';
export { default as TogetherButton } from './TogetherButton.svelte';
