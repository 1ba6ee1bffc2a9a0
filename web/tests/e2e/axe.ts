// SPDX-License-Identifier: AGPL-3.0-or-later
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { AxeResults } from 'axe-core';
import type { Page } from 'playwright-core';

import { repository } from './node';

const axe = readFileSync(join(repository, 'web/node_modules/axe-core/axe.min.js'), 'utf8');

/** Waits until a page shows its content and has stopped moving. */
export async function loaded(page: Page): Promise<void> {
  await page.locator('h1').first().waitFor({ state: 'attached' });
  await page
    .getByText(/Loading…|Cargando…/)
    .first()
    .waitFor({ state: 'detached' });
  await page.waitForFunction(
    () =>
      document.fonts.status === 'loaded' &&
      document
        .getAnimations()
        .every(({ playState, effect }) => playState !== 'running' || effect!.getTiming().iterations === Infinity),
  );
}

/** The serious accessibility faults of a page, once it has loaded. The context needs `bypassCSP`. */
export async function violations(page: Page): Promise<string[]> {
  await loaded(page);
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate((source) => void (0, eval)(source), axe);
  return page.evaluate(async () => {
    const found = await (window as unknown as { axe: { run(options: object): Promise<AxeResults> } }).axe.run({
      resultTypes: ['violations'],
    });
    return found.violations
      .filter(({ impact }) => impact === 'serious' || impact === 'critical')
      .map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
  });
}
