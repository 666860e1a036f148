/** Makes log lines of pods readable: they are JSON, one object per line. Pure. */

import { stripVTControlCharacters } from 'node:util';
import { printable } from '../../client/pod/exchange.ts';
import { isRecord } from '../../lib/base/index.ts';

/** Fields that have their own place in the line, or are the same in every line. */
const placed: ReadonlySet<string> = new Set([
  ...['time', 'level', 'msg', 'err'],
  ...['command', 'release', 'node', 'network', 'pid', 'hostname'],
]);

/** `2026-12-20 17:45:06  warn   could not send a report: timeout  peer=flock-1`. Lines in another format stay as they are. */
export function lineText(line: string): string {
  const entry = entryOf(line);
  if (entry === undefined) return printable(line);
  const { time, level, msg, err } = entry;
  const why = errorText(err);
  const details = [typeof msg === 'string' ? msg : '', why].filter((text) => text !== '').join(': ');
  const fields = Object.entries(entry)
    .filter(([name]) => !placed.has(name))
    .map(([name, value]) => `${name}=${valueText(value)}`);
  const head = `${timeText(time)}  ${String(level).padEnd(5)}  ${details}`;
  return printable([head, ...fields].join('  ')).trimEnd();
}

/** A line that the user's code has printed: without colours, and with only the last state of a progress bar. */
export function outputText(line: string): string {
  const last = line.split('\r').findLast((part) => part.trim() !== '') ?? '';
  return printable(stripVTControlCharacters(last)).trimEnd();
}

/** The line as an object if it has what every line of Murmuration has, else undefined. */
function entryOf(line: string): Readonly<Record<string, unknown>> | undefined {
  if (!line.startsWith('{')) return undefined;
  try {
    const value = JSON.parse(line) as Readonly<Record<string, unknown>>;
    return 'time' in value && 'level' in value ? value : undefined;
  } catch {
    return undefined; // cut short, or of another program
  }
}

/** UTC to the second. */
function timeText(time: unknown): string {
  const at = new Date(typeof time === 'string' || typeof time === 'number' ? time : Number.NaN);
  return Number.isNaN(at.getTime()) ? String(time) : at.toISOString().slice(0, 19).replace('T', ' ');
}

function errorText(err: unknown): string {
  if (err === undefined) return '';
  return isRecord(err) && typeof err.message === 'string' ? err.message : valueText(err);
}

function valueText(value: unknown): string {
  if (typeof value === 'string' && /^[^\s"=]+$/.test(value)) return value;
  return JSON.stringify(value) ?? '';
}
