<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Leads to each friend's page. -->
<script lang="ts">
  import { t } from '../i18n/index.svelte';
  import { session } from '../session.svelte';
  import Section from '../ui/Section.svelte';
  import { hueOf } from '../ui/tint';
  import { knownPeople, pageOf, refreshPeople } from './names.svelte';

  void refreshPeople();
  const friends = $derived(knownPeople().filter(({ user }) => user !== session.current?.user));
</script>

{#if friends.length > 0}
  <Section title={t('people.friends')}>
    <div class="toolbar">
      {#each friends as { user, name } (user)}
        <a class="button" href={pageOf(user)}>
          <span class="initial" aria-hidden="true" style:--tint-h={hueOf(user)}>{[...name][0]}</span>
          <span class="cut">{name}</span>
        </a>
      {/each}
    </div>
  </Section>
{/if}

<style>
  a {
    max-width: 100%;
    padding: 6px 18px 6px 6px;
  }
  .initial {
    flex: none;
    width: 38px;
    border-radius: 50%;
    background: oklch(var(--tint-l) calc(var(--tint-c) * 2) var(--tint-h));
    font: 680 18px/38px var(--display);
    text-align: center;
    text-transform: uppercase;
  }
</style>
