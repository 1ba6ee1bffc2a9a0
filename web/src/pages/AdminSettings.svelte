<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import AdminPage from '../admin/AdminPage.svelte';
  import Domain from '../admin/Domain.svelte';
  import Shares from '../admin/Shares.svelte';
  import Services from '../scrobbling/Services.svelte';
</script>

<AdminPage tab="nav.settings"><div class="panels"><Shares /><Domain /><Services /></div></AdminPage>
