// SPDX-License-Identifier: AGPL-3.0-or-later
// The problems that the banner shows. The safety page updates them too, so that the two agree.
import { request, type ApiError } from '../api/client';
import type { Schemas } from '../api/types';

type Finding = Schemas['Finding'];

let current = $state.raw<Finding[]>([]);
let revision = 0;

export const alerts = (): Finding[] => current;

export function setAlerts(findings: Finding[]): void {
  revision += 1;
  current = findings.filter((finding) => finding.alert);
}

export async function refreshAlerts(): Promise<void> {
  const before = revision;
  const response = await request<Schemas['Findings']>('GET', '/problems').catch(({ status }: ApiError) =>
    // A former admin may not use the route. An outage says nothing about the problems.
    status === 403 ? { findings: [] } : null,
  );
  if (response && revision === before) setAlerts(response.findings);
}
