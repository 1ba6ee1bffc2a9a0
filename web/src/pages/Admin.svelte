<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import Domain from '../admin/Domain.svelte';
  import Folders from '../admin/Folders.svelte';
  import Health from '../admin/Health.svelte';
  import Shares from '../admin/Shares.svelte';
  import Trash from '../admin/Trash.svelte';
  import Users from '../admin/Users.svelte';
  import { t } from '../i18n/index.svelte';
  import Services from '../scrobbling/Services.svelte';
  import { session } from '../session.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
</script>

<PageTitle title={t('nav.admin')} />
{#if session.isAdmin}
  <div class="panels"><Users /><Folders /><Trash /><Shares /><Domain /><Services /><Health /></div>
{:else}
  <p class="panel">{t('problem.forbidden')}</p>
{/if}
