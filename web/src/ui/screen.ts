// SPDX-License-Identifier: AGPL-3.0-or-later
import { MediaQuery } from 'svelte/reactivity';

/** A phone, upright or sideways. */
export const phone = new MediaQuery('(max-width: 559px), (max-height: 500px)');

export const sideways = new MediaQuery('(max-height: 500px) and (min-width: 560px)');

/** The sidebar is shown. */
export const wide = new MediaQuery('(min-width: 900px)');

/** The queue fits beside the page. */
export const roomy = new MediaQuery('(min-width: 1200px)');
