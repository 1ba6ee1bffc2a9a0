<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Asks the founder, whom friends know only as "admin", for a name. -->
<script lang="ts">
  import X from '@lucide/svelte/icons/x';
  import { t } from '../i18n/index.svelte';
  import { session } from '../session.svelte';
  import { knownPeople } from './names.svelte';

  const dismissedKey = 'kadenza.name_invitation';
  let dismissed = $state(localStorage.getItem(dismissedKey) !== null);
  const me = $derived(knownPeople().find(({ user }) => user === session.current?.user));

  function dismiss() {
    dismissed = true;
    localStorage.setItem(dismissedKey, 'dismissed');
  }
</script>

{#if me?.name === 'admin' && !dismissed}
  <div class="panel">
    <p>{t('profile.invitation')} <a href="settings?focus=name">{t('profile.invitation.action')}</a></p>
    <button class="icon" aria-label={t('profile.invitation.dismiss')} onclick={dismiss}><X size={18} /></button>
  </div>
{/if}

<style>
  div {
    display: flex;
    align-items: center;
    justify-content: space-between;
    margin-top: 24px;
    padding: 6px 6px 6px 16px;
  }
  a {
    white-space: nowrap;
    color: var(--accent-text);
    text-decoration: underline;
  }
</style>
