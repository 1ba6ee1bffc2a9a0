// SPDX-License-Identifier: AGPL-3.0-or-later
import { mount } from 'svelte';

import './app.css';
import { access } from './api/client';
import App from './App.svelte';
import { startLanguage, t } from './i18n/index.svelte';
import { startOffline } from './library/connection.svelte';
import { middleware } from './middleware.svelte';
import { shareToken } from './paths';
import { current, startRouter } from './router.svelte';
import { session } from './session.svelte';

/** For a page that was opened by that of a dead node. */
const continueHandoff = () => (location.hash.startsWith('#resume=') ? import('./failover/arrival').then(({ arrive }) => arrive()) : undefined);

// With a top-level await, the bundler splits the first bundle into dozens of files that compress badly.
async function start(): Promise<void> {
  startRouter();
  // A share page leaves this browser's account, downloads and queue alone.
  access.share = shareToken(current().path, current().query);
  if (!access.share) middleware.start();
  await Promise.all([startLanguage(), access.share || startOffline()]);
  const refused: unknown = access.share ? null : await session.start().then(continueHandoff).catch((error: unknown) => error);
  const target = document.getElementById('app')!;
  if ('popover' in target) mount(App, { target, props: { refused } });
  else document.body.textContent = t('state.old_browser');
}
void start();
