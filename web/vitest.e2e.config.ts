// SPDX-License-Identifier: AGPL-3.0-or-later
import { fileURLToPath } from 'node:url';

import { defineConfig } from 'vitest/config';

// Vitest forks each test file with this program, so each has its own network namespace for its nodes and its browser.
process.execPath = fileURLToPath(new URL('tools/isolated_node', import.meta.url));

// Real nodes and a real browser: two files at a time, since they mostly wait for playback. The timeouts only catch hangs.
export default defineConfig({
  test: {
    include: ['tests/e2e/**/*.test.ts'],
    environment: 'node',
    env: { KADENZA_TEST_TIMEOUT_SCALE: '3' },
    pool: 'forks',
    maxWorkers: 2,
    testTimeout: 420_000,
    hookTimeout: 420_000,
    expect: { poll: { timeout: 60_000 } },
    sequence: { concurrent: false },
  },
});
