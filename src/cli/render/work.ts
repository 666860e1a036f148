/** Formats the audited work of validators. Pure. */
import type { WorkStatus } from '../../api/index.ts';
import { count } from '../../client/numbers.ts';
import type { FleetState } from '../fleet/state.ts';
import { type Column, table } from './table.ts';

const columns: readonly Column<WorkStatus & { readonly name: string }>[] = [
  { head: 'VALIDATOR', cell: ({ name }) => name },
  { head: 'MODEL', cell: ({ model }) => model },
  { head: 'CLAIMED', cell: ({ claimed }) => count(claimed) },
  { head: 'AUDITED', cell: ({ audited }) => count(audited) },
  { head: 'FAILED', cell: ({ failed }) => count(failed) },
  {
    head: 'CREDITED',
    cell: ({ credited, unaudited }) => (unaudited ? `unaudited: ${unaudited.reason}` : count(credited)),
  },
];

/** A table of training steps, and why models are not audited. Nothing if no Model has `learning.audit`. */
export function workText({ models, validators }: FleetState, width: number): readonly string[] {
  const rows = validators.flatMap(({ name, work = [] }) => work.map((one) => ({ name, ...one })));
  return [
    ...(rows.length === 0 ? [] : ['Training steps of the last day:', ...table(columns, rows, width)]),
    ...models.flatMap(({ name, unaudited: why }) => (why ? [`! Model ${name}: ${why.reason}: ${why.message}`] : [])),
  ];
}
