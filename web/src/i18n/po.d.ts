// SPDX-License-Identifier: AGPL-3.0-or-later
declare module '*.po' {
  const byMessageId: Record<string, string>;
  export default byMessageId;
}
