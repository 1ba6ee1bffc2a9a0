// SPDX-License-Identifier: AGPL-3.0-or-later
// Globals of browsers that Debian 12's Node.js 18 lacks.
import { File } from 'node:buffer';
import { webcrypto } from 'node:crypto';

if (!('File' in globalThis)) Object.assign(globalThis, { File, crypto: webcrypto });
