// SPDX-License-Identifier: AGPL-3.0-or-later
// Debian's Firefox ESR, driven over WebDriver BiDi. Its Web Audio needs an output device, which a private PulseAudio provides.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import WebSocket from 'ws';

import { until } from '../e2e/node';

export class Firefox {
  readonly #profile = mkdtempSync(join(tmpdir(), 'kadenza-firefox-'));
  readonly downloads = join(this.#profile, 'downloads');
  readonly #replies = new Map<number, (reply: { result?: unknown; message?: string }) => void>();
  #process: ChildProcess | undefined;
  #pulse: ChildProcess | undefined;
  #socket: WebSocket | undefined;
  #context = '';

  async start(): Promise<void> {
    mkdirSync(this.downloads);
    const sound = join(this.#profile, 'sound');
    const env = { ...process.env, HOME: this.#profile, XDG_RUNTIME_DIR: this.#profile, PULSE_SERVER: `unix:${sound}` };
    const modules = ['module-null-sink', `module-native-protocol-unix auth-anonymous=1 socket=${sound}`].map(
      (name) => `--load=${name}`,
    );
    this.#pulse = spawn('pulseaudio', ['-n', '--exit-idle-time=-1', '--use-pid-file=no', '--disable-shm', ...modules], {
      env,
      stdio: 'ignore',
    });
    await until('PulseAudio listens', () => existsSync(sound));
    const preferences = {
      'network.dns.disabled': true,
      'media.autoplay.default': 0,
      'browser.download.folderList': 2,
      'browser.download.dir': this.downloads,
    };
    writeFileSync(
      join(this.#profile, 'user.js'),
      Object.entries(preferences)
        .map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`)
        .join(''),
    );
    this.#process = spawn(
      'firefox-esr',
      ['--headless', '--no-remote', '--profile', this.#profile, '--remote-debugging-port', '0'],
      {
        env,
        stdio: ['ignore', 'ignore', 'pipe'],
      },
    );
    let log = '';
    this.#process.stderr!.on('data', (text: Buffer) => (log += text));
    const url = await until('Firefox listens', () => /ws:\/\/\S+(?=\s)/.exec(log)?.[0], 120_000);
    this.#socket = new WebSocket(`${url}/session`);
    this.#socket.on('message', (text) => {
      const reply = JSON.parse(String(text));
      this.#replies.get(reply.id)?.(reply);
    });
    await once(this.#socket, 'open');
    await this.#send('session.new', { capabilities: {} });
    this.#context = (await this.#send<{ context: string }>('browsingContext.create', { type: 'tab' })).context;
  }

  async stop(): Promise<void> {
    this.#socket?.terminate();
    for (const child of [this.#process, this.#pulse]) if (child?.kill()) await once(child, 'exit');
    rmSync(this.#profile, { recursive: true, force: true, maxRetries: 5 });
  }

  async goto(url: string): Promise<void> {
    await this.#send('browsingContext.navigate', { context: this.#context, url, wait: 'complete' });
  }

  /** Runs a function in the page, as if in a user gesture. Its argument and result pass as JSON. */
  async evaluate<T, A = undefined>(run: (argument: A) => T, argument?: A): Promise<Awaited<T>> {
    const expression = `Promise.resolve((${run})(${JSON.stringify(argument)})).then((value) => JSON.stringify(value ?? null))`;
    const { result, exceptionDetails } = await this.#send<{
      result?: { value: string };
      exceptionDetails?: { text: string };
    }>('script.evaluate', { expression, target: { context: this.#context }, awaitPromise: true, userActivation: true });
    if (!result) throw new Error(exceptionDetails?.text);
    return JSON.parse(result.value);
  }

  /** Clicks the first button whose label or text starts like this, once there is one. */
  async click(name: string): Promise<void> {
    await until(
      `a button "${name}"`,
      () =>
        this.evaluate((start) => {
          const button = [...document.querySelectorAll('button')].find((one) =>
            (one.ariaLabel ?? one.innerText).trim().startsWith(start),
          );
          button?.click();
          return button !== undefined;
        }, name),
      60_000,
    );
  }

  #send<T>(method: string, params: object): Promise<T> {
    const id = this.#replies.size + 1;
    this.#socket!.send(JSON.stringify({ id, method, params }));
    return new Promise((resolve, reject) =>
      this.#replies.set(id, ({ result, message }) =>
        result ? resolve(result as T) : reject(new Error(`${method}: ${message}`)),
      ),
    );
  }
}
