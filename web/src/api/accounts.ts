// SPDX-License-Identifier: AGPL-3.0-or-later
// Accounts, sessions, invitations and administration.
import { items, request } from './client';
import type { ResponseOf, Role, Schemas, Session } from './types';

export type User = Schemas['User'];
export type ActiveSession = Schemas['SessionInfo'];
export type AppPassword = Schemas['AppPassword'];
export type Invitation = Schemas['Invitation'];

export const roles: Role[] = ['listener', 'uploader', 'admin'];
export const passwordLengthMin = 8;

const userPath = (name: string) => `/users/${encodeURIComponent(name)}`;

export const checkInvitation = (code: string) =>
  request<ResponseOf<'/api/v1/signup/check', 'post'>>('POST', '/signup/check', { code });
export const signUp = (code: string, user: string, password: string) =>
  request<Session>('POST', '/signup', { code, user, password });
export const changePassword = (current_password: string, password: string) =>
  request<Session>('PUT', '/account/password', { current_password, password });

export const sessions = () => items<ActiveSession>('/sessions');
export const endSession = (id: string) => request<void>('DELETE', `/sessions/${id}`);
export const endOtherSessions = () => request<void>('DELETE', '/sessions');

export const appPasswords = () => items<AppPassword>('/app-passwords');
export const createAppPassword = (label: string) =>
  request<AppPassword & { password: string }>('POST', '/app-passwords', { label });
export const revokeAppPassword = (id: string) => request<void>('DELETE', `/app-passwords/${id}`);

export const users = () => items<User>('/users');
export const changeUser = (name: string, changes: { role?: Role; disabled?: boolean; password?: string }) =>
  request<User>('PATCH', userPath(name), changes);
export const deleteUser = (name: string) => request<void>('DELETE', userPath(name));
export const sharesOf = (name: string) => items<Schemas['Share']>(`${userPath(name)}/shares`);
export const revokeShareOf = (name: string, id: string) => request<void>('DELETE', `${userPath(name)}/shares/${id}`);

export const invitations = () => items<Invitation>('/invitations');
export const invite = (role: Role, label: string) =>
  request<Invitation & { code: string; url: string }>('POST', '/invitations', { role, label });
export const revokeInvitation = (id: string) => request<void>('DELETE', `/invitations/${id}`);
export const inviteNode = (friend?: string) =>
  request<ResponseOf<'/api/v1/network/invitations', 'post'>>('POST', '/network/invitations', { friend });
