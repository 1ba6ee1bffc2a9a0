<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { t } from '../i18n/index.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import States from '../ui/States.svelte';
</script>

<PageTitle title={t('state.not_found')} hidden />
{#snippet remedy()}<a class="button" href="./">{t('nav.to_home')}</a>{/snippet}
<States empty nothing={t('state.not_found')} {remedy} />
