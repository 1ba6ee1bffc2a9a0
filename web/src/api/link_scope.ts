// SPDX-License-Identifier: AGPL-3.0-or-later

const privateV4 = /^(127|10|192\.168|169\.254|172\.(1[6-9]|2\d|3[01])|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7]))(\.\d+)+$/;
const privateV6 = /^\[(::1\]|f[cd][0-9a-f]{2}:|fe[89ab][0-9a-f]:)/;
const homeName = /^[^.]+$|\.(local|lan|home|home\.arpa|internal|localhost)$/;
/** A node's own name under the cluster's domain spells its address. */
const nodeName = /^k[a-z2-7]{8}-(\d+-\d+-\d+-\d+)\./;

/** Whether the text is a link that works only in one home network. The command line has the rule in link_scope.cpp. */
export function isLocalLink(text: string): boolean {
  if (!/^https?:\/\//.test(text) || !URL.canParse(text)) return false;
  const { hostname } = new URL(text);
  if (hostname.startsWith('[')) return privateV6.test(hostname);
  const host = nodeName.exec(hostname)?.[1].replaceAll('-', '.') ?? hostname;
  return privateV4.test(host) || homeName.test(host);
}
