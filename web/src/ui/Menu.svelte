<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A button that opens a list of actions beside it. Closed by a choice, Escape or a click elsewhere. -->
<script lang="ts">
  import { tick, type Snippet } from 'svelte';

  interface Props {
    label: string;
    class?: string;
    button: Snippet;
    children: Snippet;
  }
  let { label, class: style = 'icon', button, children }: Props = $props();

  const id = $props.id();
  const margin = 8;
  let opener: HTMLButtonElement;
  let list: HTMLElement;
  let open = $state(false);

  function place() {
    const from = opener.getBoundingClientRect();
    const size = list.getBoundingClientRect();
    const below = from.bottom + 4 + size.height < innerHeight - margin;
    list.style.top = `${Math.max(margin, below ? from.bottom + 4 : from.top - size.height - 4)}px`;
    list.style.left = `${Math.max(margin, Math.min(from.right - size.width, innerWidth - size.width - margin))}px`;
    choices()[0]?.focus();
  }
  const choices = () => [...list.querySelectorAll<HTMLElement>('a, button:not(:disabled)')];

  async function toggled(event: ToggleEvent) {
    open = event.newState === 'open';
    await tick();
    if (open) place();
  }
  function key(event: KeyboardEvent) {
    const all = choices();
    const at = all.indexOf(document.activeElement as HTMLElement);
    const to = { ArrowDown: at + 1, ArrowUp: at - 1 + all.length, Home: 0, End: all.length - 1 }[event.key];
    if (to === undefined) return;
    event.preventDefault();
    event.stopPropagation();
    all[to % all.length]?.focus();
  }
</script>

<button bind:this={opener} class={style} aria-label={label} title={label} aria-haspopup="menu" aria-expanded={open}
  popovertarget={id}>
  {@render button()}
</button>
<div bind:this={list} {id} class="menu" popover="auto" role="menu" tabindex="-1" aria-label={label}
  ontoggle={toggled} onkeydown={key}
  onclick={(event) => (event.target as Element).closest('a, button') && list.hidePopover()}>
  {#if open}{@render children()}{/if}
</div>

<style>
  .menu {
    position: fixed;
    inset: auto;
    margin: 0;
    min-width: 210px;
    max-width: calc(100vw - 16px);
    max-height: calc(100dvh - 16px);
    padding: 6px;
    border: 0;
    border-radius: var(--radius);
    background: var(--raised);
    color: var(--text);
    box-shadow:
      inset 0 0 0 1px var(--line),
      var(--shadow);
  }
  .menu :global(:is(a, button)) {
    display: flex;
    align-items: center;
    gap: 11px;
    width: 100%;
    min-height: 40px;
    padding: 0 12px;
    border-radius: var(--radius-small);
    text-align: start;
  }
  .menu :global(:is(a, button):is(:hover, :focus-visible)) {
    background: var(--line);
    text-decoration: none;
    outline-offset: -2px;
  }
  .menu :global(:is(a, button)[aria-checked='true']) {
    color: var(--accent-text);
    font-weight: 600;
  }
  .menu :global(hr) {
    margin: 6px 4px;
    border: 0;
    border-top: 1px solid var(--line);
  }
</style>
