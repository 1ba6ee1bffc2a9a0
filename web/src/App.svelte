<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { access } from './api/client';
  import { pageFor } from './pages';
  import { preferences } from './preferences.svelte';
  import { current, revision } from './router.svelte';
  import { session } from './session.svelte';
  import Shell from './shell/Shell.svelte';
  import Lazy from './ui/Lazy.svelte';

  let { refused }: { refused: unknown } = $props();

  const systemDark = matchMedia('(prefers-color-scheme: dark)');
  let dark = $state(systemDark.matches);
  systemDark.addEventListener('change', () => (dark = systemDark.matches));
  $effect.pre(() => {
    const theme = preferences.theme === 'auto' ? (dark ? 'dark' : 'light') : preferences.theme;
    document.documentElement.dataset.theme = theme;
  });

  const user = $derived(session.originalName);
  const path = $derived(current().path);
  const found = $derived(pageFor(path));
</script>

{#if access.share}
  <Lazy load={() => import('./pages/Shared.svelte')} />
{:else if session.invitation}
  <Lazy load={() => import('./pages/SignUp.svelte')} />
{:else if user}
  {#key user}
    <Shell>
      {#key `${path} ${revision()}`}
        {#if 'load' in found}<Lazy {...found} />{:else}<found.Page {...found.values} />{/if}
      {/key}
    </Shell>
  {/key}
{:else}
  <Lazy load={() => import('./pages/SignIn.svelte')} values={{ refused }} />
{/if}
