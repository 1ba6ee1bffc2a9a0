// SPDX-License-Identifier: AGPL-3.0-or-later
declare module '*?first' {
  export const messages: import('./en').Messages;
}
