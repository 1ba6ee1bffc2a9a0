// SPDX-License-Identifier: AGPL-3.0-or-later
// Groups the movements of a work, whose titles differ only at the end. Pure.

export interface Movement {
  /** The work, on its first movement only. */
  heading?: string;
  title?: string;
}

const workOf = (title: string) => /^(.{8,}?)(?::\s+|\s+[-–—]\s+|[,.]?\s+(?=[IVX]+\.\s))(\S.*)$/.exec(title);

/** For each title, how to show it. Titles that share no work with a neighbour get an empty result. `works`: as tagged. */
export function movements(titles: string[], works: (string | undefined)[] = []): Movement[] {
  const parts = titles.map((title, index) => workOf(title) ?? (works[index] ? [title, works[index], title] : null));
  return parts.map((found, index) => {
    const same = (other: number) => found !== null && parts[other]?.[1] === found[1];
    if (!found || !(same(index - 1) || same(index + 1))) return {};
    return { heading: same(index - 1) ? undefined : found[1], title: found[2] };
  });
}

/** For a title that gets one short line: a numbered movement goes before its work, so that it is not cut off. */
export function movementFirst(title: string): string {
  const [, work, movement = ''] = workOf(title) ?? [];
  return /^[IVX]+\.\s/.test(movement) ? `${movement} · ${work}` : title;
}
