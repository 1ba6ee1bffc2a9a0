<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A page whose code is loaded when it is first shown. -->
<script lang="ts">
  import type { Component } from 'svelte';
  import { ApiError } from '../api/client';
  import { withTexts } from '../i18n/index.svelte';
  import States from './States.svelte';

  type Values = Record<string, unknown>;
  let { load, values = {} }: { load: () => Promise<{ default: unknown }>; values?: Values } = $props();
</script>

{#await withTexts(load())}
  <States loading />
{:then module}
  {const Page = $derived(module.default as Component<Values>)}
  <Page {...values} />
{:catch}
  <!-- Browsers remember a failed import, and an upgrade renames the files: only a reload helps. -->
  <States error={new ApiError('unreachable', 0, '')} retry={() => location.reload()} />
{/await}
