// SPDX-License-Identifier: AGPL-3.0-or-later
// What the tabs of a browser share, in memory. The functions stand in for src/storage/database.

const scope = globalThis as { settings?: Map<string, unknown> };
/** Outlives vi.resetModules(), with which a test opens another tab. */
export const settings = (scope.settings ??= new Map());

export const setting = async (name: string) => settings.get(name);
export const setSetting = async (name: string, value: unknown) => void settings.set(name, value);
export const updateSetting = async (name: string, change: (stored: unknown) => unknown) =>
  settings.set(name, change(settings.get(name))).get(name);

export function fakeLocalStorage() {
  const items = new Map<string, string>();
  return {
    getItem: (key: string) => items.get(key) ?? null,
    setItem: (key: string, value: string) => void items.set(key, value),
    removeItem: (key: string) => void items.delete(key),
  };
}

export class FakeChannel {
  /** Those that receive messages. */
  static open: FakeChannel[] = [];
  onmessage?: () => void;

  constructor(readonly name: string) {
    FakeChannel.open.push(this);
  }
  postMessage() {
    for (const other of FakeChannel.open)
      if (other !== this && other.name === this.name) void Promise.resolve().then(() => other.onmessage?.());
  }
}
