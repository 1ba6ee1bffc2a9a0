// SPDX-License-Identifier: AGPL-3.0-or-later

export interface Point {
  x: number;
  y: number;
}

/**
 * Calls `open` on a right click, a long press or the Menu key within `area`. Shift keeps the browser's own menu.
 * Returns the function that stops this.
 */
export function onContextMenu(area: HTMLElement, open: (at: Point) => void): () => void {
  const stop = new AbortController();
  const { signal } = stop;
  let pressed = false;
  let wanted: Point | null = null;

  function released() {
    pressed = false;
    if (wanted) open(wanted);
    wanted = null;
  }
  function asked(event: MouseEvent) {
    if (event.shiftKey && event.button === 2) return;
    if ((event.target as Element).closest('[popover]')) return;
    event.preventDefault();
    wanted = { x: event.clientX, y: event.clientY };
    // Most systems ask while the button is still down, and releasing it would dismiss a popover.
    if (!pressed) released();
  }
  function pressing() {
    pressed = true;
    for (const type of ['pointerup', 'pointercancel']) addEventListener(type, released, { signal, once: true });
  }

  area.addEventListener('pointerdown', pressing, { signal });
  area.addEventListener('contextmenu', asked, { signal });
  return () => stop.abort();
}
