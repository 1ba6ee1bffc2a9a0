<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Where an invitation link leads. -->
<script lang="ts">
  import NewPassword from '../account/NewPassword.svelte';
  import { checkInvitation, signUp } from '../api/accounts';
  import { Answer } from '../api/pager.svelte';
  import { t } from '../i18n/index.svelte';
  import { session } from '../session.svelte';
  import Entrance from '../shell/Entrance.svelte';
  import { errorText, explaining } from '../ui/attempt';
  import States from '../ui/States.svelte';

  const code = session.invitation!;
  const invitation = new Answer(() => checkInvitation(code));
  let user = $state('');
  let password = $state('');
  let busy = $state(false);
  let problem = $state('');

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    [busy, problem] = [true, ''];
    try {
      const texts = { 400: t('sign_up.bad_name'), 404: t('sign_up.expired'), 409: t('sign_up.taken') };
      await session.replace(await explaining(signUp(code, user.trim(), password), texts));
    } catch (error) {
      problem = errorText(error);
    } finally {
      busy = false;
    }
  }
</script>

<Entrance title={t('sign_up.button')}>
  {#if invitation.value}
    {@const name = invitation.value.invited_by}
    <p>{name ? t('sign_up.invited_by', { name }) : t('sign_up.welcome')}</p>
    <form onsubmit={submit}>
      <label class="field"
        >{t('sign_in.user')}
        <input
          class="input"
          name="username"
          autocomplete="username"
          autocapitalize="off"
          required
          bind:value={user}
        /></label
      >
      <NewPassword bind:value={password} />
      {#if problem}<p class="problem" role="alert">{problem}</p>{/if}
      <button class="button primary" disabled={busy}>{t('sign_up.button')}</button>
    </form>
  {:else if invitation.error?.status === 404}
    <p class="problem" role="alert">{t('sign_up.expired')}</p>
  {:else}
    <States loading error={invitation.error} retry={invitation.load} />
  {/if}
  <button class="button" onclick={() => session.dropInvitation()}>{t('sign_up.have_account')}</button>
</Entrance>
