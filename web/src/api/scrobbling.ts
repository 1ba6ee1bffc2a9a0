// SPDX-License-Identifier: AGPL-3.0-or-later
// Connections to ListenBrainz and Last.fm.
import { get, request } from './client';
import type { Schemas } from './types';

export type Scrobbler = Schemas['ScrobbleStatus'];
export type ServiceSettings = Schemas['ScrobbleSettings'];
export type Approval = Schemas['ScrobbleApproval'];
export type SettingsChange = Schemas['ScrobbleSettingsChange'];

export const scrobblers = async (): Promise<Scrobbler[]> => (await get<{ items: Scrobbler[] }>('/scrobbling')).items;
export const beginApproval = ({ service }: Scrobbler): Promise<Approval> =>
  request('POST', `/scrobbling/${service}/approval`);
/** The server refuses the token if the URL is no longer the one that the user saw. */
export const connect = ({ service, url }: Scrobbler, token: string): Promise<Scrobbler> =>
  request('PUT', `/scrobbling/${service}`, { token, url });
export const disconnect = ({ service }: Scrobbler): Promise<void> => request('DELETE', `/scrobbling/${service}`);

export const serviceSettings = async (): Promise<ServiceSettings[]> =>
  (await get<{ items: ServiceSettings[] }>('/scrobbling-services')).items;
export const configure = ({ service }: ServiceSettings, change: SettingsChange): Promise<ServiceSettings> =>
  request('PATCH', `/scrobbling-services/${service}`, change);
