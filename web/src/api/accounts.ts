// SPDX-License-Identifier: AGPL-3.0-or-later
// Accounts, sessions, invitations and administration.
import { get, request } from './client';
import type { Role, ServerMessage, Session } from './types';

export interface User {
  user: string;
  role: Role;
  disabled: boolean;
  renamed_from?: string;
}
export interface ActiveSession {
  id: string;
  client: string;
  last_used: string | null;
  current: boolean;
}
export interface AppPassword {
  id: string;
  label: string;
  created: string;
}
export interface Invitation {
  id: string;
  role: Role;
  label: string;
  expires: string;
}
export interface Finding extends ServerMessage {
  check: string;
  severity: 'ok' | 'warning' | 'error';
}

export interface SongSet {
  count: number;
  songs: { id: string; title: string; artist: string; album: string }[];
}

export interface NodeHealth {
  name: string;
  status: 'online' | 'offline' | 'outdated';
  disk?: 'working' | 'full' | 'read_only' | 'missing' | 'not_responding';
  free_bytes?: number;
  songs?: number;
  only_here?: SongSet;
}

export interface LibraryHealth {
  replicas: number;
  copies: { copies: number; songs: number }[];
  lost: SongSet;
  unavailable: SongSet;
  nodes: NodeHealth[];
}

export const roles: Role[] = ['listener', 'uploader', 'admin'];
export const passwordLengthMin = 8;

const items = async <T>(path: string) => (await get<{ items: T[] }>(path)).items;
const userPath = (name: string) => `/users/${encodeURIComponent(name)}`;

export const checkInvitation = (code: string) => request<{ role: Role }>('POST', '/signup/check', { code });
export const signUp = (code: string, user: string, password: string) =>
  request<Session>('POST', '/signup', { code, user, password });
export const changePassword = (current_password: string, password: string) =>
  request<Session>('PUT', '/account/password', { current_password, password });

export const sessions = () => items<ActiveSession>('/sessions');
export const endSession = (id: string) => request<void>('DELETE', `/sessions/${id}`);
export const endOtherSessions = () => request<void>('DELETE', '/sessions');

export const appPasswords = () => items<AppPassword>('/app-passwords');
export const createAppPassword = (label: string) =>
  request<AppPassword & { password: string; server?: string }>('POST', '/app-passwords', { label });
export const revokeAppPassword = (id: string) => request<void>('DELETE', `/app-passwords/${id}`);

export const users = () => items<User>('/users');
export const changeUser = (name: string, changes: { role?: Role; disabled?: boolean; password?: string }) =>
  request<User>('PATCH', userPath(name), changes);
export const deleteUser = (name: string) => request<void>('DELETE', userPath(name));

export const invitations = () => items<Invitation>('/invitations');
export const invite = (role: Role, label: string) =>
  request<Invitation & { code: string; url: string }>('POST', '/invitations', { role, label });
export const revokeInvitation = (id: string) => request<void>('DELETE', `/invitations/${id}`);
export const inviteNode = () =>
  request<{ command: string; expires: string; warnings?: ServerMessage[] }>('POST', '/network/invitations', {});

export const libraryHealth = () => get<LibraryHealth>('/health');
export const findings = async () => (await get<{ findings: Finding[] }>('/doctor')).findings;
