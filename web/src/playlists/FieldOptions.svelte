<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The fields of smart playlists, inside a select. -->
<script lang="ts">
  import { t } from '../i18n/index.svelte';
  import { fieldGroups, fieldLabel, type FieldGroup } from './smart_fields';

  let { without }: { without?: string } = $props();
</script>

{#each Object.keys(fieldGroups) as FieldGroup[] as group (group)}
  <optgroup label={t(`smart.fields.${group}`)}>
    {#each Object.keys(fieldGroups[group]).filter((name) => name !== without) as field (field)}
      <option value={field}>{fieldLabel(group, field)}</option>
    {/each}
  </optgroup>
{/each}
