// SPDX-License-Identifier: AGPL-3.0-or-later

/** In the order that breaks ties. */
const kinds = ['artists', 'albums', 'playlists', 'genres', 'songs'] as const;
type Kind = (typeof kinds)[number];
type Hit = { score: number } | { name: string };

/**
 * The kinds that have hits, by their best one. Playlists and genres have no score: one whose whole name was typed
 * counts as much as the best hit. Pure.
 */
export function sectionOrder(words: string, hits: Record<Kind, Hit[]>): Kind[] {
  const top = Math.max(
    0,
    ...Object.values(hits)
      .flat()
      .map((hit) => ('score' in hit ? hit.score : 0)),
  );
  const scoreOf = (hit: Hit) => ('score' in hit ? hit.score : hit.name.toLowerCase() === words.toLowerCase() ? top : 0);
  const best = (kind: Kind) => Math.max(...hits[kind].map(scoreOf));
  return kinds.filter((kind) => hits[kind].length > 0).sort((a, b) => best(b) - best(a));
}
