import { readFileSync, writeFileSync } from 'node:fs';
import type { RaceName } from './races.ts';

const FILE = new URL('paces.json', import.meta.url);

export interface Pace {
  readonly learningRate: number;
  readonly momentum: number;
}

/** Who has a pace of its own: the one trainer of a race, and the validators and Flower for each of its figures. */
export type Side = `${RaceName} lone` | `${RaceName}_${string} ${'gossip' | 'flower'}`;

const readPaces = (): Readonly<Record<Side, Pace>> => JSON.parse(readFileSync(FILE, 'utf8'));

/** The best pace that tune.ts has found. */
export function paceOf(side: Side): Pace {
  const pace = readPaces()[side];
  if (pace === undefined) throw new Error(`paces.json has no entry "${side}". Add one, and improve it with --tune.`);
  return pace;
}

export function savePace(side: Side, pace: Pace): void {
  const lines = Object.entries({ ...readPaces(), [side]: pace }).map(
    ([name, { learningRate, momentum }]) => `  "${name}": { "learningRate": ${learningRate}, "momentum": ${momentum} }`,
  );
  writeFileSync(FILE, `{\n${lines.join(',\n')}\n}\n`);
}
