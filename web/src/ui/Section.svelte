<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A titled part of a page. `href` leads to all of it. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { t } from '../i18n/index.svelte';

  let { title, href, action, children }: { title: string; href?: string; action?: Snippet; children: Snippet } =
    $props();
</script>

<section aria-label={title}>
  <div>
    <h2 class="clamp">{title}</h2>
    {#if href}<a class="chip" {href}>{t('home.all')}</a>{/if}{@render action?.()}
  </div>
  {@render children()}
</section>

<style>
  section {
    margin-top: 40px;
  }
  div {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 12px;
    margin-bottom: 16px;
  }
  h2 {
    line-height: 1.25;
  }
</style>
