<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Asks for a new password twice; the form cannot be sent while they differ. -->
<script lang="ts">
  import { passwordLengthMin } from '../api/accounts';
  import { t } from '../i18n/index.svelte';

  let { value = $bindable() }: { value: string } = $props();

  let repeated = $state('');
  let input: HTMLInputElement;
  $effect(() => input.setCustomValidity(repeated === value ? '' : t('password.mismatch')));
</script>

<label class="field">
  {t('password.new', { n: passwordLengthMin })}
  <input class="input" type="password" autocomplete="new-password" required minlength={passwordLengthMin} bind:value />
</label>
<label class="field">
  {t('password.repeat')}
  <input bind:this={input} class="input" type="password" autocomplete="new-password" required bind:value={repeated} />
</label>
