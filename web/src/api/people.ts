// SPDX-License-Identifier: AGPL-3.0-or-later
import { get, items, request } from './client';
import type { Schemas } from './types';

export type Person = Schemas['Person'];
export type ProfileChanges = Schemas['ProfileEdit'];

export const people = () => items<Person>('/people');
export const person = (user: string) => get<Schemas['PersonDetail']>(`/people/${encodeURIComponent(user)}`);
export const profile = () => get<Schemas['Profile']>('/me/profile');
export const changeProfile = (changes: ProfileChanges) => request<Schemas['Profile']>('PATCH', '/me/profile', changes);
