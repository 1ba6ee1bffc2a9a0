// SPDX-License-Identifier: AGPL-3.0-or-later
import { defineConfig } from 'vitest/config';

// Firefox ESR against a real node. These tests wait out Firefox's 30 s limit on idle service workers.
export default defineConfig({
  test: { include: ['tests/firefox/**/*.test.ts'], environment: 'node', testTimeout: 240_000, hookTimeout: 180_000 },
});
