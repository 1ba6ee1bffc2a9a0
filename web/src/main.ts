// SPDX-License-Identifier: AGPL-3.0-or-later
import { mount } from 'svelte';

import './app.css';
import App from './App.svelte';
import { startLanguage, t } from './i18n/index.svelte';
import { startOffline } from './library/connection.svelte';
import { middleware } from './middleware.svelte';
import { startRouter } from './router.svelte';
import { session } from './session.svelte';

startRouter();
middleware.start();
await Promise.all([startLanguage(), startOffline()]);
const refused: unknown = await session.start().then(
  () => null,
  (error: unknown) => error,
);
const target = document.getElementById('app')!;
if ('popover' in target) mount(App, { target, props: { refused } });
else document.body.textContent = t('state.old_browser');
