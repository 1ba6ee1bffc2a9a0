// SPDX-License-Identifier: AGPL-3.0-or-later
import { defineConfig } from 'vitest/config';

// Real nodes and a real browser: two files at a time, since they mostly wait for playback. The timeouts only catch hangs.
export default defineConfig({
  test: {
    include: ['tests/e2e/**/*.test.ts'],
    environment: 'node',
    minWorkers: 1,
    maxWorkers: 2,
    testTimeout: 420_000,
    hookTimeout: 420_000,
    expect: { poll: { timeout: 60_000 } },
    sequence: { concurrent: false },
  },
});
