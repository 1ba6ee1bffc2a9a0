// SPDX-License-Identifier: AGPL-3.0-or-later
import { expect, test } from 'vitest';
import { isLocalLink } from '../../src/api/link_scope';

test.each([
  'https://192.168.1.5:4747/#invite=x',
  'http://localhost:4747',
  'https://100.64.0.1',
  'https://[fd00:1::2]:4747',
  'https://attic.local',
  'https://k3xq7a2mb-192-168-1-5.attic.dedyn.io:4747/share/x',
])('%s works only at home', (link) => expect(isLocalLink(link)).toBe(true));

test.each([
  'https://attic.dedyn.io:4747',
  'https://172.32.0.1',
  'https://10.example.org',
  'https://[2001:db8::1]',
  'https://k3xq7a2mb-11-0-0-5.attic.dedyn.io:4747',
  'a password',
])('%s gets no warning', (text) => expect(isLocalLink(text)).toBe(false));
