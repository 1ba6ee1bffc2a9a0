// SPDX-License-Identifier: AGPL-3.0-or-later
import { access, get, logIn, logOut, redeem } from './api/client';
import type { Session } from './api/types';
import { t } from './i18n/index.svelte';
import { setSetting, setting, updateSetting } from './storage/database';
import { middleware } from './middleware.svelte';
import { toast } from './ui/toasts.svelte';

const invitationOfLink = () => /^#invite=([^&]+)$/.exec(location.hash)?.[1];
const codeOfLink = () => /^#code=([^&]+)$/.exec(location.hash)?.[1];

/** Who listens. All tabs and the worker share one session, in IndexedDB. */
class CurrentSession {
  #tabs: BroadcastChannel | undefined;
  current = $state.raw<Session | null>(null);
  /** A log-in that had been valid was refused. */
  expired = $state(false);

  /** The code of an invitation link (#invite=…) that is not used yet. */
  invitation = $state<string | null>(null);

  /** Runs while the token is still valid. */
  beforeLogOut = async (): Promise<void> => {};

  /** The name that the account was created with. Its songs and the data on this device are stored under it. */
  get originalName(): string | undefined {
    return this.current?.renamed_from ?? this.current?.user;
  }

  /** Why the username is not the one that was chosen; empty if it is. */
  get renameNotice(): string {
    return this.current?.renamed_from ? t('account.renamed', { user: this.current.user, name: this.current.renamed_from }) : '';
  }

  get isAdmin(): boolean {
    return this.current?.role === 'admin';
  }

  get mayUpload(): boolean {
    return this.current !== null && this.current.role !== 'listener';
  }

  /** Takes up the last session, or exchanges the one-time code of a link (#code=…). */
  async start(): Promise<void> {
    access.refused = (token) => this.#refused(token);
    this.#tabs = new BroadcastChannel('kadenza.session');
    this.#tabs.onmessage = () => void this.#followStored();
    await this.#followStored();
    await this.#redeemLink();
  }

  async logIn(user: string, password: string): Promise<void> {
    await this.#take(await logIn(user, password));
    if (this.renameNotice && user !== this.current?.user) toast(this.renameNotice);
  }

  /** Continues with the session that signing up or a password change returned. */
  async replace(session: Session): Promise<void> {
    await this.#take(session);
    this.dropInvitation();
  }

  dropInvitation(): void {
    this.invitation = null;
    history.replaceState(history.state, '', location.pathname + location.search);
  }

  /** Takes up a role or username that has changed since the login. */
  async refresh(): Promise<void> {
    const before = this.current;
    const now = before && (await get<Pick<Session, 'user' | 'role' | 'renamed_from'>>('/session').catch(() => null));
    if (!now || this.current !== before || (now.role === before.role && now.user === before.user)) return;
    await this.#takeInPlaceOf(before.token, { ...before, ...now });
    if (this.renameNotice && now.user !== before.user) toast(this.renameNotice);
  }

  async logOut(): Promise<void> {
    await this.#followStored();
    await this.beforeLogOut();
    await logOut().catch(() => {}); // a node that cannot be reached lets the token expire
    await this.#take(null);
  }

  /** A link that is opened while the player is open changes only the fragment: it begins anew. */
  async #redeemLink(): Promise<void> {
    window.addEventListener('hashchange', () => (codeOfLink() || invitationOfLink()) && location.reload());
    this.invitation = invitationOfLink() ?? null;
    const code = codeOfLink();
    if (!code) return;
    history.replaceState(history.state, '', location.pathname + location.search);
    await this.#take(await redeem(decodeURIComponent(code)));
  }

  async #refused(token: string): Promise<void> {
    if (this.current?.token !== token) return;
    await this.#takeInPlaceOf(token, null);
    this.expired = this.current === null;
  }

  async #take(session: Session | null): Promise<void> {
    await setSetting('session', session ?? undefined);
    this.#tabs?.postMessage('changed');
    this.#use(session);
  }

  /** If another tab has stored a newer session meanwhile, that one stays and is used here too. */
  async #takeInPlaceOf(token: string, session: Session | null): Promise<void> {
    const stored = await updateSetting('session', (old) => (old?.token === token ? (session ?? undefined) : old));
    this.#tabs?.postMessage('changed');
    this.#use(stored ?? null);
  }

  async #followStored(): Promise<void> {
    const stored = (await setting('session')) ?? null;
    if (JSON.stringify(stored) !== JSON.stringify(this.current)) this.#use(stored);
  }

  #use(session: Session | null): void {
    access.token = session?.token ?? '';
    middleware.sessionChanged();
    this.expired = false;
    this.current = session;
  }
}

export const session = new CurrentSession();
