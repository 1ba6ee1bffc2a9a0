// SPDX-License-Identifier: AGPL-3.0-or-later

export type Theme = 'auto' | 'dark' | 'light';
export type Quality = 'auto' | 'original' | 'high' | 'normal' | 'low';

interface Stored {
  language: string | null;
  theme: Theme;
  volume: number;
  muted: boolean;
  levelling: boolean;
  /** Apart, because it is off there until the listener asks for it. */
  levellingOnIos: boolean;
  autoplay: boolean;
  crossfadeS: number;
  quality: Quality;
  qualityOnMobileOnly: boolean;
}

const key = 'kadenza.preferences';
const defaults: Stored = {
  language: null, theme: 'auto', volume: 1, muted: false, levelling: true, levellingOnIos: false, autoplay: true, crossfadeS: 0, quality: 'auto', qualityOnMobileOnly: false,
};

/** Safari, and every browser on iOS. */
export const isWebKit = (): boolean => globalThis.navigator?.vendor?.startsWith('Apple') ?? false;
/** An iPad calls itself a Mac, but no Mac has a touch screen. */
export const isIos = (): boolean => isWebKit() && navigator.maxTouchPoints > 0;

/** What this browser's listener chose. */
class Preferences {
  #stored = $state<Stored>(defaults);

  constructor() {
    try {
      this.#stored = { ...defaults, ...(JSON.parse(localStorage.getItem(key) ?? '{}') as Partial<Stored>) };
    } catch {
      // Somebody else's text under our name: the defaults stand.
    }
  }

  get language() {
    return this.#stored.language;
  }
  set language(language: string | null) {
    this.#keep({ language });
  }
  get theme() {
    return this.#stored.theme;
  }
  set theme(theme: Theme) {
    this.#keep({ theme });
  }
  get volume() {
    return this.#stored.volume;
  }
  set volume(volume: number) {
    this.#keep({ volume });
  }
  get muted() {
    return this.#stored.muted;
  }
  set muted(muted: boolean) {
    this.#keep({ muted });
  }
  get quality() {
    return this.#stored.quality;
  }
  set quality(quality: Quality) {
    this.#keep({ quality });
  }
  get qualityOnMobileOnly() {
    return this.#stored.qualityOnMobileOnly;
  }
  set qualityOnMobileOnly(qualityOnMobileOnly: boolean) {
    this.#keep({ qualityOnMobileOnly });
  }
  get autoplay() {
    return this.#stored.autoplay;
  }
  set autoplay(autoplay: boolean) {
    this.#keep({ autoplay });
  }
  get crossfadeS() {
    return this.#stored.crossfadeS;
  }
  set crossfadeS(crossfadeS: number) {
    this.#keep({ crossfadeS });
  }
  get levelling() {
    return isIos() ? this.#stored.levellingOnIos : this.#stored.levelling;
  }
  set levelling(levelling: boolean) {
    this.#keep(isIos() ? { levellingOnIos: levelling } : { levelling });
  }

  #keep(changes: Partial<Stored>): void {
    this.#stored = { ...this.#stored, ...changes };
    localStorage.setItem(key, JSON.stringify(this.#stored));
  }
}

export const preferences = new Preferences();
