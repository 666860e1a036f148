/** The tables of the benchmark. Pure. */
import { grid } from '../figures.ts';
import type { Measured } from './fleet.ts';
import { type Kind, STAGES, timesOf } from './stages.ts';

export interface Result extends Measured {
  readonly name: string;
  /** Milliseconds for one message of the plain echo. */
  readonly echo: number;
}

const namesOf = (kind: Kind): readonly string[] => [
  ...new Set(STAGES.filter((stage) => stage.kind === kind).map(({ name }) => name)),
];

export function reportOf(results: readonly Result[]): string {
  const columns = results.map((result) => {
    const times = timesOf(result.profile);
    const sum = (names: readonly string[]): number => names.reduce((all, name) => all + (times.get(name) ?? 0), 0);
    return { ...result, sum, message: sum(namesOf('message')) / result.messages };
  });
  const line = (title: string, value: (column: (typeof columns)[number]) => number, digits = 2): readonly string[] => [
    title,
    ...columns.map((column) => value(column).toFixed(digits)),
  ];
  const lines = (kind: Kind, per: 'messages' | 'rounds') =>
    namesOf(kind).map((name) => line(name, (column) => column.sum([name]) / column[per]));
  const names = results.map(({ name }) => name);
  const perMessage = [
    ...lines('message', 'messages'),
    line('**a message**', ({ message }) => message),
    line('plain TLS echo', ({ echo }) => echo),
    line('a message, as a multiple of the echo', ({ message, echo }) => message / echo, 1),
    ...lines('shared', 'messages').map(([name, ...cells]) => [`shared: ${name}`, ...cells]),
    line('bytes of a frame', ({ bytes, messages }) => bytes / messages, 0),
  ];
  const perRound = [...lines('round', 'rounds'), line('messages in a round', (one) => one.messages / one.rounds)];
  return [grid(['ms for a message', ...names], perMessage), grid(['ms for a round', ...names], perRound)].join('\n\n');
}
