// SPDX-License-Identifier: AGPL-3.0-or-later
import { fileURLToPath } from 'node:url';

import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vite';

import { compressed } from './tools/compressed.ts';
import { firstMessages } from './tools/first_messages.ts';
import { serverMessages } from './tools/server_messages.ts';
import { serviceWorker } from './tools/service_worker.ts';

// A node to develop against: KADENZA_NODE=http://127.0.0.1:4747 npm run dev
const node = process.env.KADENZA_NODE ?? 'http://127.0.0.1:4747';

export default defineConfig({
  // URLs are relative to <base href>, which is not "/" behind a reverse proxy with a path prefix.
  base: './',
  plugins: [svelte(), serverMessages(), firstMessages('src/main.ts'), serviceWorker({ entry: 'src/worker/sw.ts', file: 'sw.js' }), compressed()],
  // Each of Lucide's icons imports this path.
  resolve: { alias: { '../Icon.svelte': fileURLToPath(new URL('src/ui/Icon.svelte', import.meta.url)) } },
  build: {
    // The oldest browsers that docs/guides/web-player.md names.
    target: ['chrome120', 'firefox125', 'safari17'],
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    // That warning appears whenever the machine is busy, and CI fails on any warning.
    rolldownOptions: { checks: { bundlerTimings: false } },
  },
  server: { proxy: { '/api': node } },
});
