/** The features that a date gives besides its time, in the extended encoding. Pure. */
import { type DateOrder, dateOf } from './text/values.ts';

/** In the order of their features. Monday is 1, as in ISO 8601. */
export const CALENDAR = [
  { name: 'hour', first: 0, last: 23, of: (date: Date) => date.getUTCHours() },
  { name: 'weekday', first: 1, last: 7, of: (date: Date) => date.getUTCDay() || 7 },
  { name: 'month', first: 1, last: 12, of: (date: Date) => date.getUTCMonth() + 1 },
] as const;

const dateAt = (seconds: number): Date => new Date(Math.round(seconds * 1000));

/** @param wallClock seconds since 1970 on the clock of the cell, whatever its time zone */
export function writeCalendar(wallClock: number, into: Float32Array | Uint8Array, at: number): void {
  const date = dateAt(wallClock);
  for (const [i, part] of CALENDAR.entries()) into[at + i] = part.of(date);
}

/** A valid date in ISO 8601, with the offset that it has: `31.1.2024 9:30 +01` gives `2024-01-31T09:30:00.000+01:00`. */
export function isoWithOffset(cell: string, order: DateOrder | undefined): string {
  const wallClock = dateOf(cell, order, 'wall');
  const minutes = Math.round((wallClock - dateOf(cell, order)) / 60);
  const iso = dateAt(wallClock).toISOString();
  if (minutes === 0) return iso;
  const digits = [Math.floor(Math.abs(minutes) / 60), Math.abs(minutes) % 60].map((n) => String(n).padStart(2, '0'));
  return iso.replace('Z', `${minutes < 0 ? '-' : '+'}${digits.join(':')}`);
}
