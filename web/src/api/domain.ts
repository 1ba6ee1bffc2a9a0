// SPDX-License-Identifier: AGPL-3.0-or-later
// The cluster's domain.
import { get, request } from './client';
import type { Schemas } from './types';

export type DomainStatus = Schemas['DomainStatus'];
export type Provider = NonNullable<DomainStatus['domain']>['provider'];

export const domainStatus = (): Promise<DomainStatus> => get('/domain');
export const setDomain = (name: string, provider: Provider, token: string, agreed: boolean): Promise<DomainStatus> =>
  request('PUT', '/domain', { name, provider, token, accept_terms: agreed });
export const removeDomain = (): Promise<DomainStatus> => request('DELETE', '/domain');
