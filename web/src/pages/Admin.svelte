<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import AdminPage from '../admin/AdminPage.svelte';
  import Report from '../safety/Report.svelte';
</script>

<AdminPage tab="safety.title"><Report /></AdminPage>
