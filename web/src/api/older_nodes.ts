// SPDX-License-Identifier: AGPL-3.0-or-later

/** False if the node's release lacks the route. It has then done nothing. Leaves the body unread. */
export async function hasRoute(response: Response): Promise<boolean> {
  if (response.status !== 404) return true;
  const problem = (await response
    .clone()
    .json()
    .catch(() => ({}))) as { detail?: string };
  // Released nodes give this problem no id.
  return !problem.detail?.startsWith('There is nothing at this ');
}
