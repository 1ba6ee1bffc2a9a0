// SPDX-License-Identifier: AGPL-3.0-or-later
import { album, albumVersion } from '../api/client';
import type { AlbumDetail, AlbumVersion } from '../api/types';
import { attempt } from '../ui/attempt';
import { openDialog } from '../ui/dialogs.svelte';
import { versionName } from './versions';

interface Request {
  id: string;
  /** The listener has opened this very version. */
  exact?: boolean;
  /** What will be done with it. */
  title: string;
  allows?: (version: AlbumVersion) => boolean;
}

/** Runs an action on one version of an album, never on merged tracks. If there are several, the listener chooses. */
export function withVersion(
  { id, exact, title, allows = () => true }: Request,
  use: (version: AlbumDetail, name: string) => unknown,
): void {
  void attempt(async () => {
    const [own, { versions = [] }] = await Promise.all([albumVersion(id), album(id)]);
    if (versions.length < 2) return use(own, own.title);
    const opened = exact && versions.find((one) => one.id === own.id);
    if (opened) return use(own, versionName(opened));
    openDialog(import('./VersionDialog.svelte'), { title, versions, allows, use });
  });
}
