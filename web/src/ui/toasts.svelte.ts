// SPDX-License-Identifier: AGPL-3.0-or-later

export interface Toast {
  id: number;
  text: string;
  actions: { label: string; run: () => void }[];
}

const shownMs = 4_500;
export const shownWithActionMs = 10_000;
let next = 1;
let shown = $state.raw<Toast[]>([]);

export const toasts = (): Toast[] => shown;

export function dismiss(id: number): void {
  shown = shown.filter((one) => one.id !== id);
}

/** Says something in passing. */
export function toast(text: string, ...offered: (Toast['actions'][number] | undefined)[]): void {
  const id = next++;
  const actions = offered.filter((one) => one !== undefined);
  shown = [...shown.slice(-2), { id, text, actions }];
  setTimeout(() => dismiss(id), actions.length > 0 ? shownWithActionMs : shownMs);
}
