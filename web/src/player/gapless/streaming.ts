// SPDX-License-Identifier: AGPL-3.0-or-later
// What reads songs through Media Source. The first view does not need it, so it is loaded right afterwards.
export { Splicer } from './splicer';
export { earn, hasStart, predict, prepareMuxer } from './starts';
export { speedTest } from '../quality/speed_test';
