// SPDX-License-Identifier: AGPL-3.0-or-later
import { date } from '../format';
import { t } from '../i18n/index.svelte';

/** "Today", "Yesterday" or the date, in the device's time zone. */
export function dayName(time: string, now = new Date()): string {
  const day = new Date(time).toDateString();
  const yesterday = new Date(now.getFullYear(), now.getMonth(), now.getDate() - 1);
  if (day === now.toDateString()) return t('history.today');
  return day === yesterday.toDateString() ? t('history.yesterday') : date(time);
}

/** Puts the name of each day before its first item. */
export function withDays<T extends object>(
  items: readonly T[],
  timeOf: (item: T) => string | null,
  now = new Date(),
): (T | string)[] {
  let last = '';
  return items.flatMap((item) => {
    const time = timeOf(item);
    const day = time && new Date(time).toDateString();
    if (!day || day === last) return [item];
    last = day;
    return [dayName(time, now), item];
  });
}
