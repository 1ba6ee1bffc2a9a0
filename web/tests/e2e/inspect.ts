// SPDX-License-Identifier: AGPL-3.0-or-later
import { join } from 'node:path';

import type { BrowserContextOptions, Page } from 'playwright-core';
import { expect } from 'vitest';

import { violations } from './axe';

const inspected: BrowserContextOptions = { bypassCSP: true };
export const phone: BrowserContextOptions = {
  ...inspected,
  viewport: { width: 360, height: 640 },
  isMobile: true,
  hasTouch: true,
  colorScheme: 'dark',
};
export const sideways: BrowserContextOptions = { ...phone, viewport: { width: 640, height: 360 } };
export const laptop: BrowserContextOptions = {
  ...inspected,
  viewport: { width: 1366, height: 657 },
  colorScheme: 'light',
};

/** Checks that a view is accessible and fits the window. Saves a screenshot if KADENZA_PICTURES names a folder. */
export async function inspect(page: Page, name: string): Promise<void> {
  const { width } = page.viewportSize()!;
  const found = await violations(page);
  expect.soft(found, `${name} ${found}`).toEqual([]);
  const widest = await page.evaluate(() =>
    Math.max(...[...document.querySelectorAll('html, dialog')].map((element) => element.scrollWidth)),
  );
  expect.soft(widest, name).toBeLessThanOrEqual(width);
  if (process.env.KADENZA_PICTURES)
    await page.screenshot({ path: join(process.env.KADENZA_PICTURES, `${width}_${name}.png`) });
}
