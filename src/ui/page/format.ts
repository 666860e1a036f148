/** Numbers, sizes and times as people read them. Pure; the server uses it too. */
import { durationText } from './duration.ts';

const group = (digits: string): string => digits.replace(/\B(?=(\d{3})+(?!\d))/g, '\u202f');

/** Shown for what is not known. */
export const unknown = '–';

/** `1 204` */
export const count = (value: number | undefined): string => (value === undefined ? unknown : group(value.toFixed(0)));

/** `1 pod`, `2 pods` */
export const plural = (value: number, one: string, many = `${one}s`): string =>
  `${count(value)} ${value === 1 ? one : many}`;

/** Accuracy or reputation with three decimals, rounded down, so that 0.9499 does not look like a target of 0.95. */
export const share = (value: number | undefined): string =>
  value === undefined ? unknown : (Math.floor(value * 1000 + 1e-9) / 1000).toFixed(3);

/** Three significant digits: `0.141`, `12 300`. */
export function measure(value: number | undefined): string {
  if (value === undefined) return unknown;
  const rounded = Number(value.toPrecision(3));
  if (rounded === 0) return '0';
  const size = Math.abs(rounded);
  if (size < 1e-4 || size >= 1e9) return value.toExponential(2);
  return size >= 100 ? group(rounded.toFixed(0)) : rounded.toFixed(Math.max(0, 2 - Math.floor(Math.log10(size))));
}

/** `96 KiB`, `1.27 MiB` */
export function bytes(value: number): string {
  if (value < 1024) return `${count(value)} B`;
  return value < 104_858 ? `${measure(value / 1024)} KiB` : `${measure(value / 1_048_576)} MiB`;
}

/** A duration in whole seconds: `0 s`, `58 s`, `4 min 12 s`. */
export function duration(milliseconds: number): string {
  const seconds = Math.round(milliseconds / 1000);
  return seconds > 0 ? durationText(seconds * 1000) : '0 s';
}

/** `now`, `12 s ago`, `4 min ago`, `2 d ago` */
export function ago(at: number, now: number): string {
  const span = now - at;
  return span < 5000 ? 'now' : `${duration(span).split(' ').slice(0, 2).join(' ')} ago`;
}

/** A decimal amount with at most four significant digits after the point, rounded down: `1 200.5`, `0.0001234`. */
export function tokens(amount: string): string {
  const [whole = '0', fraction = ''] = amount.split('.');
  const zeros = whole === '0' ? Math.max(0, fraction.search(/[1-9]/)) : 0;
  const shown = fraction.slice(0, zeros + 4).replace(/0{1,4}$/, '');
  return shown === '' ? group(whole) : `${group(whole)}.${shown}`;
}
