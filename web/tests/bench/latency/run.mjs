// SPDX-License-Identifier: AGPL-3.0-or-later
// Node.js alone cannot resolve the script's imports, which have no extensions.
import { join } from 'node:path';

import { runnerImport } from 'vite';

await runnerImport(join(import.meta.dirname, 'main.ts'));
