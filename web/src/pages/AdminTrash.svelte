<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import AdminPage from '../admin/AdminPage.svelte';
  import Trash from '../admin/Trash.svelte';
</script>

<AdminPage tab="trash.title"><Trash /></AdminPage>
