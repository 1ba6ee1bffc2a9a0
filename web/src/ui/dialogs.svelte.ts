// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Component } from 'svelte';

import { withTexts } from '../i18n/index.svelte';
import { attempt } from './attempt';

type Props = Record<string, unknown>;

let current = $state.raw<{ Dialog: Component<Props>; props: Props } | null>(null);

/** The shell draws it, so it outlives the menu or list row that opened it. */
export const currentDialog = () => current;

export function closeDialog(): void {
  current = null;
}

/** Loads a dialog's code and shows it in place of the current one. */
export function openDialog<P extends object>(module: Promise<{ default: Component<P> }>, props: NoInfer<P>): void {
  void attempt(
    async () => (current = { Dialog: (await withTexts(module)).default as Component<Props>, props: props as Props }),
  );
}

/** Asks before running an action that cannot be undone. */
export function confirmAction(title: string, text: string, action: string, run: () => Promise<unknown>): void {
  openDialog(import('./Confirm.svelte'), { title, text, action, run });
}
