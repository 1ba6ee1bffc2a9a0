<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The sessions that can be joined. -->
<script lang="ts">
  import Users from '@lucide/svelte/icons/users';
  import { t } from '../i18n/index.svelte';
  import Section from '../ui/Section.svelte';
  import { current } from './current.svelte';
  import { nameOf } from './names.svelte';
  import Row from './Row.svelte';
  import TogetherButton from './TogetherButton.svelte';

  const together = $derived(current());
  const all = $derived(together?.presence.connected ? together.presence.events!.open_sessions : []);
  const sessions = $derived(all.filter(({ host }) => host !== together?.following));
</script>

<TogetherButton only="narrow" />
{#if sessions.length > 0}
  <Section title={t('together.open_sessions')}>
    <ul>
      {#each sessions as { host, participants } (host)}
        <Row Icon={Users} name={nameOf(host)} about={t('together.people', { n: participants })} active>
          <a
            class="button small"
            href="listen/{encodeURIComponent(host)}"
            aria-label={t('together.join.named', { host: nameOf(host) })}
          >
            {t('together.join')}
          </a>
        </Row>
      {/each}
    </ul>
  </Section>
{/if}

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(280px, 1fr));
    gap: 10px;
  }
  ul > :global(li) {
    padding: 14px;
    border-radius: var(--radius);
    background: var(--surface);
    box-shadow: inset 0 0 0 1px var(--line);
  }
</style>
