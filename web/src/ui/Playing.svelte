<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  Marks the song that plays: three bars that move. -->
<script lang="ts">
  let { paused }: { paused: boolean } = $props();
</script>

<span class={{ paused }} aria-hidden="true"><i></i><i></i><i></i></span>

<style>
  span {
    display: flex;
    align-items: flex-end;
    gap: 2.5px;
    width: 15px;
    height: 15px;
  }
  i {
    flex: 1;
    height: 100%;
    border-radius: 1px;
    background: var(--accent);
    transform-origin: bottom;
    animation: beat 0.9s ease-in-out infinite alternate;
  }
  i:nth-child(2) {
    animation-delay: -0.35s;
  }
  i:nth-child(3) {
    animation-delay: -0.7s;
  }
  .paused i {
    animation-play-state: paused;
    transform: scaleY(0.35);
  }
  @keyframes beat {
    from {
      transform: scaleY(0.25);
    }
  }
</style>
