// SPDX-License-Identifier: AGPL-3.0-or-later
import { access } from '../api/client';
import { post } from './send';

/** The CUE images that a node holds while their tracks are cut, so that each is sent once. */
export class Images {
  readonly #held = new Map<File, { node: string; id: string }>();

  async idAt(node: string, file: File, signal: AbortSignal, onprogress: (bytes: number) => void): Promise<string> {
    if (this.#held.get(file)?.node !== node) {
      this.release(file);
      const { image } = await post<{ image: string }>(`${node}/api/v1/uploads/images`, file, signal, onprogress);
      this.#held.set(file, { node, id: image });
    }
    return this.#held.get(file)!.id;
  }

  release(file: File): void {
    const held = this.#held.get(file);
    if (!held) return;
    this.#held.delete(file);
    // If this fails, the image expires.
    const headers = { Authorization: `Bearer ${access.token}` };
    fetch(`${held.node}/api/v1/uploads/images/${held.id}`, { method: 'DELETE', headers }).catch(() => {});
  }
}
