// SPDX-License-Identifier: AGPL-3.0-or-later
import type { Events } from './api';

/** How long a new tab listens for others before it may lead. */
const greetingMs = 150;
const rollCallMs = 3_000;

export interface TabState {
  id: number;
  sounds: boolean;
  usedAt: number;
  /** What its page watches. */
  topics: string[];
}

type Message =
  { type: 'state' | 'roll-call' | 'closed'; tab: TabState } | { type: 'events'; events: Events; sessionMs: number };

export const leaderOf = (tabs: TabState[]): TabState =>
  [...tabs].sort((a, b) => Number(b.sounds) - Number(a.sounds) || b.usedAt - a.usedAt || b.id - a.id)[0];

/**
 * Elects the tab that stands for the browser: the sounding one, or else the last used. It polls and relays the replies.
 * Web Locks would need HTTPS. Hidden tabs answer roll calls instead of sending heartbeats, as their timers are throttled.
 */
export class Tabs {
  #own = $state.raw<TabState>({ id: Math.random(), sounds: false, usedAt: 0, topics: [] });
  #others = $state.raw<TabState[]>([]);
  #greeted = $state(false);
  #answered: Record<number, boolean> = {};
  readonly #channel: BroadcastChannel;
  readonly #timer = setInterval(() => this.alone || this.#callRoll(), rollCallMs);

  readonly leads = $derived(this.#greeted && leaderOf([this.#own, ...this.#others]) === this.#own);

  constructor(
    user: string,
    private readonly on: { events(events: Events, sessionMs: number): void; newTab(): void },
  ) {
    this.#channel = new BroadcastChannel(`kadenza.devices.${user}`);
    this.#channel.onmessage = ({ data }: MessageEvent<Message>) => this.#receive(data);
    this.#callRoll();
    setTimeout(() => (this.#greeted = true), greetingMs);
  }

  get alone(): boolean {
    return this.#others.length === 0;
  }

  /** The listener has turned to another tab. */
  get left(): boolean {
    return this.#others.some(({ usedAt }) => usedAt > this.#own.usedAt);
  }

  get topics(): string[] {
    const all = [this.#own, ...this.#others].flatMap(({ topics }) => topics);
    return all.filter((topic, at) => all.indexOf(topic) === at).sort();
  }

  update(change: Partial<TabState>): void {
    this.#own = { ...this.#own, ...change };
    this.#post({ type: 'state', tab: this.#own });
  }

  relay(events: Events, sessionMs: number): void {
    if (!this.alone) this.#post({ type: 'events', events, sessionMs });
  }

  close(): void {
    this.#post({ type: 'closed', tab: this.#own });
    clearInterval(this.#timer);
    this.#channel.close();
  }

  /** Forgets the tabs that missed the last call: they have crashed or are frozen. */
  #callRoll(): void {
    this.#others = this.#others.filter(({ id }) => this.#answered[id]);
    this.#answered = {};
    this.#post({ type: 'roll-call', tab: this.#own });
  }

  #receive(message: Message): void {
    if (message.type === 'events') return this.on.events(message.events, message.sessionMs);
    const { type, tab } = message;
    const others = this.#others.filter(({ id }) => id !== tab.id);
    const welcomes = this.leads && others.length === this.#others.length;
    this.#others = type === 'closed' ? others : [...others, tab];
    this.#answered[tab.id] = true;
    if (type === 'roll-call') this.#post({ type: 'state', tab: this.#own });
    if (welcomes) this.on.newTab();
  }

  #post(message: Message): void {
    this.#channel.postMessage(message);
  }
}
