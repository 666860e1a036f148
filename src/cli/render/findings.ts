/** Formats the findings of `murmur doctor`. Pure. */

import { plural } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { Finding, Level } from '../doctor/finding.ts';

const marks: Readonly<Record<Level, string>> = { ok: '✔', warning: '!', error: '✖', unknown: '?' };

/** A line for each finding, with its fix below, then a summary. */
export function findingsText(findings: readonly Finding[]): readonly string[] {
  const width = Math.max(...findings.map(({ check }) => check.length));
  const lines = findings.flatMap(({ check, level, message, fix }) => [
    printable(`${marks[level]} ${check.padEnd(width)}  ${message}`),
    ...(fix === undefined ? [] : [printable(`  ${' '.repeat(width)}  Fix: ${fix}`)]),
  ]);
  const of = (wanted: Level): number => findings.filter(({ level }) => level === wanted).length;
  const summary = [
    ...(of('error') === 0 ? [] : [`${plural(of('error'), 'problem')} to fix`]),
    ...(of('warning') === 0 ? [] : [plural(of('warning'), 'warning')]),
    ...(of('unknown') === 0 ? [] : [`${of('unknown')} could not be checked`]),
  ];
  return [...lines, '', summary.length === 0 ? 'Everything is fine.' : `${summary.join(', ')}.`];
}
