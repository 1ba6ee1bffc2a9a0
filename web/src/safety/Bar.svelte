<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  A share from 0 to 1 as a bar, with a caption. -->
<script lang="ts">
  import type { Tone } from './wording';

  interface Props {
    role: 'meter' | 'progressbar';
    label: string;
    share: number;
    caption: string;
    tone: Tone;
  }
  let { role, label, share, caption, tone }: Props = $props();

  const colours = { good: '--good', neutral: '--muted', warning: '--accent', error: '--danger' };
  const percent = $derived(Math.round(100 * Math.min(1, share)));
</script>

<div>
  <div class="track" {role} aria-label={label} aria-valuenow={percent} aria-valuemin="0" aria-valuemax="100">
    <div
      style:width="{percent}%"
      style:min-width={share > 0 ? '4px' : null}
      style:background="var({colours[tone]})"
    ></div>
  </div>
  <p class="muted figures">{caption}</p>
</div>

<style>
  .track {
    margin-bottom: 6px;
    border-radius: 99px;
    background: var(--line);
    overflow: hidden;
  }
  .track div {
    height: 8px;
  }
</style>
