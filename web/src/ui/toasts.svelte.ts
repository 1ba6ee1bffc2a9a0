// SPDX-License-Identifier: AGPL-3.0-or-later

export interface Toast {
  id: number;
  text: string;
  action?: { label: string; run: () => void };
}

const shownMs = 4_500;
const shownWithActionMs = 10_000;
let next = 1;
let shown = $state.raw<Toast[]>([]);

export const toasts = (): Toast[] => shown;

export function dismiss(id: number): void {
  shown = shown.filter((one) => one.id !== id);
}

/** Says something in passing. */
export function toast(text: string, action?: Toast['action']): void {
  const id = next++;
  shown = [...shown.slice(-2), { id, text, action }];
  setTimeout(() => dismiss(id), action ? shownWithActionMs : shownMs);
}
