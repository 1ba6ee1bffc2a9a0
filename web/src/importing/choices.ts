// SPDX-License-Identifier: AGPL-3.0-or-later
// The user's answers to uncertain matches.
import type { ImportOptions } from '../api/personal';

/** What fits in a URL, with up to three codes in an answer. */
const answersPerRequest = 150;

export type Verdict = 'accept' | 'refuse';
export interface Choices {
  /** For the matches without an answer of their own. */
  rest?: Verdict;
  /** By position in the report. `codes` are separated by commas. */
  answers: Record<number, { verdict: Verdict; codes: string }>;
}

export const hasChoices = ({ rest, answers }: Choices): boolean => Boolean(rest) || Object.keys(answers).length > 0;

/** At least one. The node remembers answers, so "all" comes last and covers only the rest. */
export function requestsFor({ rest, answers }: Choices): ImportOptions[] {
  const all = [...Object.values(answers), ...(rest ? [{ verdict: rest, codes: 'all' }] : [])];
  const requests: ImportOptions[] = [];
  do {
    const options: ImportOptions = {};
    for (const { verdict, codes } of all.splice(0, answersPerRequest))
      options[verdict] = options[verdict] ? `${options[verdict]},${codes}` : codes;
    requests.push(options);
  } while (all.length > 0);
  return requests;
}
