<!-- SPDX-License-Identifier: AGPL-3.0-or-later -->
<script lang="ts">
  import { version } from '../../package.json';
  import * as api from '../api/client';
  import { Answer } from '../api/pager.svelte';
  import { privacy, setPrivacy } from '../api/personal';
  import { bytes, joined, songCount, span } from '../format';
  import { language, languages, speak, t, type Language } from '../i18n/index.svelte';
  import OfflineSwitch from '../library/OfflineSwitch.svelte';
  import { middleware } from '../middleware.svelte';
  import ProfileSettings from '../people/ProfileSettings.svelte';
  import { player } from '../player/player.svelte';
  import { connectionType } from '../player/transcoding';
  import { preferences, type Theme } from '../preferences.svelte';
  import { session } from '../session.svelte';
  import { attempt } from '../ui/attempt';
  import Choice from '../ui/Choice.svelte';
  import CopyField from '../ui/CopyField.svelte';
  import PageTitle from '../ui/PageTitle.svelte';
  import Switch from '../ui/Switch.svelte';

  const themes: Theme[] = ['auto', 'dark', 'light'];
  const keys = [
    [t('keys.space'), 'player.toggle'], ['← →', 'keys.seek'], ['↑ ↓', 'player.volume'], ['N P', 'keys.next'],
    ['S', 'player.shuffle'], ['R', 'keys.repeat'], ['M', 'keys.mute'], ['F', 'player.now'], ['/', 'search.label'],
  ] as const;

  const totals = new Answer(api.totals);
  const visible = new Answer(privacy);
  const qualities = ['auto', 'original', 'high', 'normal', 'low'] as const;
  let link = $state.raw<{ url: string; minutes: number } | null>(null);

  async function makeLink() {
    const made = await api.oneTimeCode();
    link = { url: made.url!, minutes: Math.round(made.expires_in_s / 60) };
  }
  function choose(wanted: Language) {
    preferences.language = wanted;
    void speak(wanted);
  }
</script>

<PageTitle title={t('nav.settings')}><a class="button" href="account">{t('settings.account')}</a></PageTitle>
<div class="panels">
  <section class="panel">
    <h2>{t('settings.look')}</h2>
    <Choice label={t('settings.language')} value={language()} onchoose={choose}
      options={Object.entries(languages).map(([value, text]) => ({ value: value as Language, text }))} />
    <Choice label={t('settings.theme')} value={preferences.theme} onchoose={(theme) => (preferences.theme = theme)}
      options={themes.map((value) => ({ value, text: t(`theme.${value}`) }))} />
  </section>
  <section class="panel">
    <h2>{t('settings.sound')}</h2>
    <Switch label={t('settings.autoplay')} about={t('settings.autoplay.why')} checked={preferences.autoplay} onchange={(on) => player.setAutoplay(on)} />
    <Switch label={t('settings.levelling')} about={t('settings.levelling.why')} checked={preferences.levelling} onchange={(on) => player.setLevelling(on)} />
    <label class="field">{t('settings.crossfade')}
      <select class="input" bind:value={preferences.crossfadeS}>
        {#each [0, 2, 4, 6, 8, 12] as n (n)}<option value={n}>{t(n > 0 ? 'settings.crossfade.seconds' : 'settings.crossfade.off', { n })}</option>{/each}
      </select></label>
    <p class="muted small">{t('settings.crossfade.why')}</p>
    {#if visible.value}
      <Switch label={t('settings.show_playing')} about={t('settings.show_playing.why')} checked={visible.value.show_playing}
        onchange={(show_playing) => attempt(() => setPrivacy({ show_playing }).then(visible.load))} />
    {/if}
    {#if !middleware.missing}<OfflineSwitch />{/if}
    <label class="field">{t('settings.quality')}
      <select class="input" bind:value={preferences.quality}>
        {#each qualities as quality (quality)}<option value={quality}>{t(`settings.quality.${quality}`)}</option>{/each}
      </select></label>
    <p class="muted small">{t(preferences.quality === 'auto' ? 'settings.quality.auto.why' : 'settings.quality.why')}</p>
    {#if connectionType() && preferences.quality !== 'auto' && preferences.quality !== 'original'}
      <label class="check"><input type="checkbox" bind:checked={preferences.qualityOnMobileOnly} /> {t('settings.quality.mobile')}</label>
    {/if}
  </section>
  <ProfileSettings />
  <section class="panel">
    <h2>{t('settings.device')}</h2>
    <p class="muted">{t('settings.device.how')}</p>
    {#if link}
      <CopyField label={t('settings.device.link')} value={link.url} qr />
      <p class="muted small">{t('settings.device.expires', { n: link.minutes })}</p>
    {/if}
    <button class="button" onclick={() => attempt(makeLink)}>{t('settings.device.make')}</button>
  </section>
  <section class="panel">
    <h2>{t('settings.keys')}</h2>
    <dl class="keys">{#each keys as [key, label] (label)}<div><dt><kbd>{key}</kbd></dt><dd>{t(label)}</dd></div>{/each}</dl>
  </section>
  <section class="panel">
    <h2>{t('settings.about')}</h2>
    <p>{t('settings.signed_in', { user: session.current?.user ?? '', role: t(`role.${session.current?.role ?? 'listener'}`) })}</p>
    {#if totals.value}<p class="muted">{joined(songCount(totals.value.songs), span(totals.value.duration_ms), bytes(totals.value.bytes))}</p>{/if}
    <p class="muted">{t(middleware.missing ? 'settings.worker.off' : 'settings.worker.on')} <a href="certificate">{t('kept.why')}</a></p>
    <p class="muted small">Kadenza · AGPL-3.0-or-later · {version}</p>
  </section>
</div>

<style>
  section {
    display: grid;
    justify-items: start;
    gap: 14px;
    margin-bottom: 18px;
    break-inside: avoid;
  }
  h2 {
    font-size: 19px;
  }
  .small {
    font-size: 13.5px;
  }
  .keys {
    display: grid;
    gap: 8px;
    width: 100%;
  }
  .keys div {
    display: grid;
    grid-template-columns: 110px 1fr;
  }
  kbd {
    padding: 2px 9px;
    border-radius: 6px;
    box-shadow: inset 0 0 0 1px var(--line);
    font: inherit;
    font-size: 14px;
  }
  p a {
    text-decoration: underline;
  }
</style>
