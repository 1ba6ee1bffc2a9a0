<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Draws Lucide's icons in place of its own component (see vite.config.ts), whose spread attributes add about 3 KB to
  the first bundle. Only the props below have an effect. -->
<script lang="ts">
  import type { ClassValue } from 'svelte/elements';

  interface Props {
    icon: { node: [tag: string, attributes: Record<string, string>][] };
    size?: number;
    fill?: string;
    strokeWidth?: number;
    class?: ClassValue;
    role?: 'img';
    'aria-label'?: string;
  }
  let { icon, size = 24, fill = 'none', strokeWidth = 2, class: style, role, 'aria-label': label }: Props = $props();

  function draw(svg: SVGSVGElement) {
    const shapes = icon.node.map(([tag, attributes]) => {
      const shape = document.createElementNS(svg.namespaceURI, tag);
      for (const [name, value] of Object.entries(attributes)) shape.setAttribute(name, value);
      return shape;
    });
    svg.replaceChildren(...shapes);
  }
</script>

<svg
  viewBox="0 0 24 24"
  width={size}
  height={size}
  {fill}
  stroke="currentColor"
  stroke-width={strokeWidth}
  stroke-linecap="round"
  stroke-linejoin="round"
  class={style}
  {role}
  aria-label={label}
  aria-hidden={label ? undefined : true}
  {@attach draw}
></svg>
