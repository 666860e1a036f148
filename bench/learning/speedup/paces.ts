import { readFileSync, writeFileSync } from 'node:fs';
import type { Partition } from '../tables.ts';
import type { Entrant, RaceName } from './races.ts';

const FILE = new URL('paces.json', import.meta.url);

export interface Pace {
  readonly learningRate: number;
  readonly momentum: number;
}

/** Who has a pace of its own. Fleets of 16 use that of 8. */
export type Side = `${RaceName} ${'lone' | 'gossip busy' | `${'gossip' | 'flower'} ${Partition}`}`;

export const sideOf = (race: RaceName, { partition, isBusy }: Entrant): Side =>
  `${race} gossip ${isBusy ? 'busy' : partition}`;

const readPaces = (): Readonly<Record<Side, Pace>> => JSON.parse(readFileSync(FILE, 'utf8'));

/** The best pace that tune.ts has found. */
export const paceOf = (side: Side): Pace => readPaces()[side];

export function savePace(side: Side, pace: Pace): void {
  const lines = Object.entries({ ...readPaces(), [side]: pace }).map(
    ([name, { learningRate, momentum }]) => `  "${name}": { "learningRate": ${learningRate}, "momentum": ${momentum} }`,
  );
  writeFileSync(FILE, `{\n${lines.join(',\n')}\n}\n`);
}
