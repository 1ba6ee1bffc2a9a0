<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Where an invitation link leads. -->
<script lang="ts">
  import NewPassword from '../account/NewPassword.svelte';
  import { checkInvitation, signUp } from '../api/accounts';
  import type { ApiError } from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { changeProfile } from '../api/people';
  import { t } from '../i18n/index.svelte';
  import { refreshPeople } from '../people/names.svelte';
  import { session } from '../session.svelte';
  import Entrance from '../shell/Entrance.svelte';
  import { attempt, errorText, Explained, explaining } from '../ui/attempt';
  import States from '../ui/States.svelte';
  import { displayNameFault, proposedUser } from '../welcome/names';
  import { welcome } from '../welcome/pending';

  const code = session.invitation!;
  const invitation = new Answer(() => checkInvitation(code));
  // The invitation is the link that she opens again to get to the player. Its node may be offline by then.
  const usedKey = 'kadenza.invitation';
  $effect(() => {
    const isUsedHere = localStorage.getItem(usedKey) === code;
    if (isUsedHere || (session.current && invitation.error?.status === 404)) session.dropInvitation();
  });
  let name = $state('');
  /** Once she has typed a username, none is proposed. */
  let typedUser = $state<string>();
  let takenCount = $state(0);
  const user = $derived(typedUser ?? proposedUser(name, takenCount));
  let password = $state('');
  let busy = $state(false);
  let problem = $state('');

  function proposeAnother(error: ApiError): never {
    if (error.status !== 409 || typedUser !== undefined) throw error;
    takenCount += 1;
    throw new Explained(t('sign_up.taken.proposed', { user }));
  }

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    [busy, problem] = [true, ''];
    try {
      const texts = { 400: t('sign_up.bad_name'), 404: t('sign_up.expired'), 409: t('sign_up.taken') };
      const shown = name.trim();
      const fault = displayNameFault(shown);
      if (fault) throw new Explained(t(`sign_up.name.${fault}`));
      const created = await explaining(signUp(code, user.trim(), password).catch(proposeAnother), texts);
      localStorage.setItem(welcome, created.user);
      await session.replace(created);
      localStorage.setItem(usedKey, code);
      await attempt(() => changeProfile({ name: shown }).then(refreshPeople));
    } catch (error) {
      problem = errorText(error);
    } finally {
      busy = false;
    }
  }
</script>

<Entrance title={t('sign_up.button')}>
  {#if invitation.value}
    {const host = $derived(invitation.value.invited_by_name ?? invitation.value.invited_by)}
    <p>{host ? t('sign_up.invited_by', { name: host }) : t('sign_up.welcome')}</p>
    <form onsubmit={submit}>
      <label class="field">
        {t('sign_up.name')}
        <input class="input" name="name" autocomplete="name" dir="auto" maxlength="64" required bind:value={name} />
      </label>
      <label class="field">
        {t('sign_in.user')}
        <input
          class="input"
          name="username"
          autocomplete="username"
          autocapitalize="off"
          required
          bind:value={() => user, (text) => (typedUser = text)}
        />
      </label>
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
