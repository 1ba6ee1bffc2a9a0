// SPDX-License-Identifier: AGPL-3.0-or-later
// Where the player is served. Behind a reverse proxy this can include a path prefix.

/** The URL of the page's own node, without a trailing slash. */
export const ownNode = new URL('.', globalThis.document?.baseURI ?? 'http://localhost/').href.slice(0, -1);

/** "" or "/prefix". */
export const basePath = new URL(ownNode + '/').pathname.slice(0, -1);
