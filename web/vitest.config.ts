// SPDX-License-Identifier: AGPL-3.0-or-later
import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vitest/config';

import { serverMessages } from './tools/server_messages.ts';

export default defineConfig({
  plugins: [svelte(), serverMessages()],
  test: { include: ['tests/unit/**/*.test.ts'], environment: 'node', execArgv: ['--no-experimental-webstorage'], testTimeout: 60_000, hookTimeout: 60_000 },
});
