import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { fakeIo } from '../../fake-io.ts';

export interface Patient {
  readonly age: number;
  readonly sex: string;
  readonly weight: number;
  readonly chol: number;
  readonly ill: string;
}

/** A table of made-up patients. All seeds have the same population. */
export function patients(
  count: number,
  seed: number,
  quirk: (row: Patient, at: number) => object = (row) => row,
): string {
  const random = seeded(seed);
  const around = (mean: number, deviation: number): number =>
    Math.round(mean + 2 * deviation * (random() + random() + random() - 1.5));
  const rows = Array.from({ length: count }, (_, at) => {
    const [age, weight, chol] = [around(58, 12), around(78, 15), around(220, 40)];
    const sex = random() < 0.5 ? 'male' : 'female';
    return quirk({ age, sex, weight, chol, ill: age + around(0, 12) > 58 ? 'yes' : 'no' }, at);
  });
  return [Object.keys(rows[0] ?? {}), ...rows.map(Object.values)].map((cells) => `${cells.join(',')}\n`).join('');
}

export async function scratchIo() {
  const folder = await mkdtemp(join(tmpdir(), 'murmur-study-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return fakeIo({ folder });
}
