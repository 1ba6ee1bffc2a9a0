// SPDX-License-Identifier: AGPL-3.0-or-later

const browsers = {
  'Edg/': 'Edge',
  'OPR/': 'Opera',
  Firefox: 'Firefox',
  FxiOS: 'Firefox',
  Chrom: 'Chrome',
  CriOS: 'Chrome',
  Safari: 'Safari',
};
const systems = {
  Android: 'Android',
  iPhone: 'iPhone',
  iPad: 'iPad',
  Windows: 'Windows',
  Macintosh: 'macOS',
  CrOS: 'ChromeOS',
  Linux: 'Linux',
};

/** "Firefox (Android)" for a browser's User-Agent; other clients as they name themselves. Pure. */
export function deviceName(userAgent: string): string {
  const find = (names: Record<string, string>) => Object.entries(names).find(([mark]) => userAgent.includes(mark))?.[1];
  const [browser, system] = [find(browsers), find(systems)];
  return browser && system ? `${browser} (${system})` : userAgent;
}

const nameKey = 'kadenza.device.name';
const nameBytesMax = 64;

/** What this browser is called on the user's other devices. */
export function ownName(): string {
  const name = localStorage.getItem(nameKey) || deviceName(navigator.userAgent);
  return name.slice(0, new TextEncoder().encodeInto(name, new Uint8Array(nameBytesMax)).read);
}

/** An empty name restores the browser's. Returns the name in use. */
export function rename(name: string): string {
  localStorage.setItem(nameKey, name.replace(/\p{Cc}/gu, ' ').trim());
  return ownName();
}
