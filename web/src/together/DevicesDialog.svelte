<!-- SPDX-License-Identifier: AGPL-3.0-or-later
  The user's open players. -->
<script lang="ts">
  import Monitor from '@lucide/svelte/icons/monitor';
  import Phone from '@lucide/svelte/icons/smartphone';
  import { rename } from '../account/device';
  import { t } from '../i18n/index.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Action from './Action.svelte';
  import type { Device } from './api';
  import Row from './Row.svelte';
  import TogetherButton from './TogetherButton.svelte';
  import type { Together } from './together.svelte';

  let { together }: { together: Together } = $props();

  const { followed, others, user } = $derived(together);
  const self = $derived(together.devices.find(({ id }) => id === together.device));
  const output = $derived(together.session?.participants.find((one) => one.user === user)?.device);
  /** The device whose music "Play here" takes. One that plays a session comes before one with its own queue. */
  const source = $derived.by(() => {
    const ranked = [...others.filter(({ following }) => following), ...others];
    return ranked.find(({ playing }) => playing) ?? (self?.playing ? undefined : ranked.find(hasMusic));
  });
  /** Handing over this device's own queue would replace the one that friends are listening to. */
  const inUse = $derived(
    together.session?.open &&
      together.session.participants.some(({ online }, at) => online && (at > 0 || !together.session!.timeline.paused)),
  );

  function hasMusic({ id, following, song_id, playing }: Device): boolean {
    return following ? playing || id === output : song_id !== null;
  }
  /** A device hears of the session that it follows, or else of the user's own. */
  function canReceive({ id, following, playing, blocked }: Device): boolean {
    if ((following ?? user) !== (together.following ?? user)) return false;
    return followed ? id !== output || (followed.runs && !playing && !blocked) : together.hasQueue && !inUse;
  }
  function stateOf(device: Device): string {
    if (device.blocked) return t('devices.state.blocked');
    if (hasMusic(device)) return t(device.playing ? 'devices.state.playing' : 'devices.state.paused');
    return t(device.following ? 'devices.state.remote' : 'devices.state.idle');
  }
  const iconOf = ({ name }: Device): typeof Phone => (/Android|iPhone|iPad/.test(name) ? Phone : Monitor);
</script>

<Dialog title={t('devices.label')}>
  <ul aria-label={t('devices.mine')} tabindex="-1">
    {#if self}
      <Row Icon={iconOf(self)} name={t('devices.this')} about={stateOf(self)} active={self.playing}>
        {#if followed?.isHost && !followed.isOutput}<Action
            text={t('devices.stop')}
            run={() => together.leave()}
          />{/if}
        {#if followed ? !followed.isOutput || (followed.runs && !self.playing) : source}
          <Action primary text={t('devices.play_here')} run={() => together.playHere(followed ? undefined : source)} />
        {/if}
      </Row>
    {/if}
    {#each others as device (device.id)}
      {const name = $derived(together.nameOf(device))}
      <Row Icon={iconOf(device)} {name} about={stateOf(device)} active={device.playing}>
        {#if !followed && hasMusic(device)}
          <Action
            text={t('devices.control')}
            label={t('devices.control.named', { name })}
            run={() => together.control(device)}
          />
        {/if}
        {#if canReceive(device)}
          <Action
            text={t('devices.play_there')}
            label={t('devices.play_on', { name })}
            run={() => together.playOn(device)}
          />
        {/if}
      </Row>
    {/each}
  </ul>
  {#if others.length === 0}<p class="muted">
      {t(together.presence.connected ? 'devices.none' : 'devices.disconnected')}
    </p>{/if}
  <label class="field">
    {t('devices.name')}<input
      class="input"
      value={together.presence.name}
      maxlength="40"
      onchange={({ currentTarget: field }) => (field.value = together.presence.name = rename(field.value))}
    />
  </label>
  <TogetherButton />
</Dialog>
