<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import AdminPage from '../admin/AdminPage.svelte';
  import Users from '../admin/Users.svelte';
</script>

<AdminPage tab="users.title"><div class="panels"><Users /></div></AdminPage>
