<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  interface Props {
    label: string;
    about: string;
    checked: boolean;
    /** Once it has settled, the box shows `checked` again, so a change that failed is taken back. */
    onchange: (checked: boolean) => unknown;
  }
  let { label, about, checked, onchange }: Props = $props();

  async function change(box: HTMLInputElement) {
    await onchange(box.checked);
    box.checked = checked;
  }
</script>

<label class="check">
  <input type="checkbox" {checked} onchange={(event) => change(event.currentTarget)} />
  <span>{label}<small class="muted">{about}</small></span>
</label>

<style>
  small {
    display: block;
    font-size: 14px;
  }
</style>
