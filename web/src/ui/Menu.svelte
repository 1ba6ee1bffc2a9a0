<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A list of actions: beside its button or the pointer, and on a phone in a bottom sheet. Closed by a choice, Escape,
  Back or a click elsewhere. -->
<script lang="ts">
  import { tick, type Snippet } from 'svelte';
  import { closeOnBack } from '../router.svelte';
  import { onContextMenu, type Point } from './context_menu';
  import { phone } from './screen';

  interface Props {
    label: string;
    class?: string;
    /** Without a button the menu needs `context`. */
    button?: Snippet;
    /** A right click or long press on the parent element opens it too. */
    context?: boolean;
    /** What the sheet is about, since it covers that. The label if missing. */
    heading?: Snippet;
    children: Snippet;
  }
  let { label, class: style = 'icon', button, context = false, heading, children }: Props = $props();

  const id = $props.id();
  const margin = 8;
  let opener: HTMLButtonElement | undefined = $state();
  let popover: HTMLElement;
  let open = $state(false);
  let pointer: Point | null = null;
  let position = $state.raw<Point>({ x: 0, y: 0 });

  const choices = () => [...popover.querySelectorAll<HTMLElement>('a, button:not(:disabled)')];

  function place() {
    const { width, height } = popover.getBoundingClientRect();
    const from = pointer ? new DOMRect(pointer.x, pointer.y) : opener!.getBoundingClientRect();
    const below = from.bottom + 4 + height < innerHeight - margin;
    position = {
      x: Math.max(margin, Math.min(pointer ? from.left : from.right - width, innerWidth - width - margin)),
      y: Math.max(margin, below ? from.bottom + 4 : from.top - height - 4),
    };
  }
  async function toggled(event: ToggleEvent) {
    open = event.newState === 'open';
    await tick();
    if (!open) return;
    place();
    pointer = null;
    choices()[0]?.focus({ preventScroll: true });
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
  function clicked({ target }: MouseEvent) {
    if (target === popover || (target as Element).closest('a, button')) popover.hidePopover();
  }

  $effect(() => {
    if (!context) return;
    return onContextMenu(popover.parentElement!, (point) => {
      pointer = point;
      popover.togglePopover(true);
    });
  });
  $effect(() => {
    if (open) return closeOnBack(() => popover.hidePopover());
  });
</script>

{#if button}
  <button bind:this={opener} class={style} aria-label={label} title={label} aria-haspopup="menu" aria-expanded={open}
    popovertarget={id}>
    {@render button()}
  </button>
{/if}
<!-- As a sheet the popover fills the window: a tap on ::backdrop would reach the page below. -->
<div bind:this={popover} {id} class={phone.current ? 'sheet' : 'beside'} popover="auto" role="presentation"
  style:--x="{position.x}px" style:--y="{position.y}px" ontoggle={toggled} onkeydown={key} onclick={clicked}>
  {#if open}
    <div class="card">
      {#if phone.current}
        <div class="heading">{#if heading}{@render heading()}{:else}<strong class="cut">{label}</strong>{/if}</div>
      {/if}
      <div class="menu" role="menu" aria-label={label}>{@render children()}</div>
    </div>
  {/if}
</div>

<style>
  [popover] {
    margin: 0;
    padding: 0;
    border: 0;
    overflow: visible;
    background: none;
    color: var(--text);
  }
  .beside {
    inset: var(--y) auto auto var(--x);
    width: max-content;
  }
  .card {
    display: flex;
    flex-direction: column;
    min-width: 210px;
    max-width: min(420px, 100vw - 16px);
    max-height: calc(100dvh - 16px);
    border-radius: var(--radius);
    background: var(--raised);
    box-shadow:
      inset 0 0 0 1px var(--line),
      var(--shadow);
  }
  .menu {
    padding: 6px;
    overflow-y: auto;
    overscroll-behavior: contain;
  }
  .menu :global(:is(a, button)) {
    display: flex;
    align-items: center;
    gap: 11px;
    width: 100%;
    min-height: 38px;
    padding: 0 12px;
    border-radius: var(--radius-small);
    text-align: start;
    text-decoration: none;
  }
  .menu :global(svg) {
    flex: none;
  }
  .menu :global(:is(a, button):is(:active, :focus-visible)),
  .beside .menu :global(:is(a, button):hover) {
    background: var(--line);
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

  .sheet {
    inset: 0;
    width: 100%;
    height: 100%;
    overflow: hidden;
    background: #0009;
    touch-action: none;
  }
  .sheet .card {
    position: absolute;
    inset: auto 0 0;
    max-width: 480px;
    max-height: 86%;
    margin-inline: auto;
    padding-bottom: env(safe-area-inset-bottom);
    border-radius: 20px 20px 0 0;
    animation: rise 0.25s var(--ease);
  }
  .sheet .menu :global(:is(a, button)) {
    gap: 14px;
    min-height: 46px;
  }
  .heading {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    padding: 14px 18px 12px;
    border-bottom: 1px solid var(--line);
  }
  @keyframes rise {
    from {
      translate: 0 100%;
    }
  }
</style>
