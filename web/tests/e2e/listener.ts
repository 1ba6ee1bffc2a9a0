// SPDX-License-Identifier: AGPL-3.0-or-later
// A user at one device, for the tests of listening sessions.
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';
import { expect } from 'vitest';

import { visitor } from './browser';
import type { KadenzaNode } from './node';
import { songS, tapOutput } from './timecode';

/** Stops the pages of a browser, with their audio threads, as a laptop's sleep does. */
export async function whileFrozen<T>(browser: Browser, action: () => Promise<T>): Promise<T> {
  const { processInfo } = await (await browser.newBrowserCDPSession()).send('SystemInfo.getProcessInfo');
  const renderers = processInfo.filter(({ type }) => type === 'renderer');
  expect(renderers).not.toEqual([]);
  try {
    for (const { id } of renderers) process.kill(id, 'SIGSTOP');
    return await action();
  } finally {
    for (const { id } of renderers) process.kill(id, 'SIGCONT');
  }
}

export class Account {
  private constructor(
    readonly node: KadenzaNode,
    private readonly token: string,
  ) {}

  static async create(node: KadenzaNode, user: string, admin = node): Promise<Account> {
    const body = JSON.stringify({ user, password: 'a long enough password' });
    await admin.api('/users', { method: 'POST', body });
    const headers = { 'Content-Type': 'application/json' };
    const { token } = await node.api<{ token: string }>('/session', { method: 'POST', body, headers });
    return new Account(node, token);
  }

  api<T>(method: string, path: string, body?: object): Promise<T> {
    const headers = { Authorization: `Bearer ${this.token}` };
    return this.node.api<T>(path, { method, body: JSON.stringify(body), headers });
  }
}

export class Listener {
  constructor(
    readonly account: Account,
    readonly page: Page,
    readonly complaints: () => string[],
  ) {}

  /** Signs in on a new device, whose output is tapped. */
  static async open(browser: Browser, account: Account, options: BrowserContextOptions = {}): Promise<Listener> {
    const { context, page, complaints } = await visitor(browser, options);
    await tapOutput(context);
    await context.addInitScript(() => {
      if (location.host) localStorage['kadenza.preferences'] ??= '{"levelling":false,"autoplay":false}';
    });
    const { code } = await account.api<{ code: string }>('POST', '/session/code');
    await page.goto(`${account.node.url}/#code=${encodeURIComponent(code)}`);
    const listener = new Listener(account, page, complaints);
    await listener.button('Devices').waitFor();
    await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
    return listener;
  }

  get dock(): Locator {
    return this.page.getByRole('region', { name: 'Player', exact: true });
  }
  get strip(): Locator {
    return this.page.getByRole('region', { name: 'Listening session' });
  }
  get queue(): Locator {
    return this.page.getByRole('complementary', { name: 'Queue' });
  }

  button(name: string, within: Locator | Page = this.page): Locator {
    return within.getByRole('button', { name, exact: true });
  }

  /** Presses a button of the dock. */
  press(name: string): Promise<void> {
    return this.button(name, this.dock).click();
  }

  /** Follows a link without a reload, which would stop the sound. */
  async visit(path: string): Promise<void> {
    await this.page.evaluate((href) => {
      const link = document.querySelector('main')!.appendChild(Object.assign(document.createElement('a'), { href }));
      link.click();
      link.remove();
    }, path);
  }

  /** Taps a song of the timecode album on the current page. */
  tap(title: string): Promise<void> {
    return this.page
      .getByRole('main')
      .getByRole('button', { name: new RegExp(`^(Play|Add) ${title} by Clock$`) })
      .click();
  }

  async enqueue(title: string, how: 'Play next' | 'Add to queue' | 'Start radio'): Promise<void> {
    await this.button(`More options for ${title}`, this.page.getByRole('main')).click();
    await this.page.getByRole('menuitem', { name: how }).click();
  }

  async setSleep(choice: string): Promise<void> {
    await this.press('Sleep timer');
    await this.page.getByRole('menuitem', { name: choice }).click();
  }

  /** To within a second. */
  async seek(seconds: number): Promise<void> {
    const slider = this.dock.getByRole('slider', { name: 'Seek' });
    const { width, height } = (await slider.boundingBox())!;
    await slider.click({ position: { x: (width * seconds) / songS, y: height / 2 } });
  }

  async queued(): Promise<string[]> {
    if ((await this.button('Queue', this.dock).getAttribute('aria-pressed')) !== 'true') await this.press('Queue');
    return this.queue.locator('.names button').allInnerTexts();
  }

  async inDevices<T>(action: (dialog: Locator) => Promise<T>): Promise<T> {
    await this.button('Devices').click();
    const dialog = this.page.getByRole('dialog', { name: 'Devices' });
    const result = await action(dialog);
    await this.button('Close', dialog).click();
    await dialog.waitFor({ state: 'detached' });
    return result;
  }

  /** Presses a button of the Devices dialog. */
  choose(name: string): Promise<void> {
    return this.inDevices((dialog) => this.button(name, dialog).click());
  }

  /** Opens the session's dialog through Devices, which a phone has on every page too. */
  async inSession<T>(action: (dialog: Locator) => Promise<T>): Promise<T> {
    await this.button('Devices').click();
    await this.button('Listen together', this.page.getByRole('dialog')).click();
    const dialog = this.page.getByRole('dialog', { name: 'Listen together' });
    const result = await action(dialog);
    await this.button('Close', dialog).click();
    await dialog.waitFor({ state: 'detached' });
    return result;
  }

  /** Opens the session to friends, and resolves to its link. */
  invite(): Promise<string> {
    return this.inSession(async (dialog) => {
      await this.button('Start session', dialog).click();
      return dialog.getByRole('textbox', { name: 'Link' }).inputValue();
    });
  }

  /** Joins from Home. */
  async join(host: string): Promise<void> {
    await this.visit('/');
    await this.page.getByRole('link', { name: `Join ${host}` }).click();
    await this.button('Listen here').click();
    await this.strip.getByText(`Listening with ${host}`).waitFor();
  }
}
