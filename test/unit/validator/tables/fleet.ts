/** Real validators for Models of tables. */
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { ModelEvaluation } from '../../../../src/api/index.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import { fileOf, type Row } from '../../ml/learning/columns/tables.ts';
import { digits, type Flock } from '../flock.ts';

export const SOURCE = { configMap: { name: 'rows' } };

/** A regression on `visits` with the extended encoding, whose shared rows are those of `hatchWith`. */
export const modelOfVisits = ({ data, ...spec }: { data?: object; [field: string]: unknown }) =>
  digits({
    task: 'regression',
    architecture: { preset: 'tabular' },
    data: { source: SOURCE, label: 'cost', ignore: ['patient'], missing: 'fill', columnEncoding: 'extended', ...data },
    serving: { version: 'best' },
    ...spec,
  });

/** Visits of patients over 60 days. The cost is higher by 20 for every second drug, in the afternoon, and if `lab` is empty. */
export function visits(seed: number, length: number, patient = 'patient'): readonly Row[] {
  const random = seeded(seed);
  const below = (limit: number): number => Math.floor(random() * limit);
  return Array.from({ length }, () => {
    const [drug, time, isEmpty] = [below(300), new Date(Date.UTC(2024, 2, 4, below(60 * 24))), random() < 0.4];
    return {
      patient: `${patient}-${seed}-${below(length / 8)}`,
      time: time.toISOString().slice(0, 16),
      drug: `D${drug}`,
      lab: isEmpty ? '' : 50 + below(50),
      cost: 20 * ((drug % 2) + Number(time.getUTCHours() >= 12) + Number(isEmpty)) + below(3),
    };
  });
}

/** Makes a validator that has these rows as the file of SOURCE. */
export async function hatchWith(flock: Flock, name: string, rows: readonly Row[]) {
  const bird = await flock.hatch(name);
  const folder = path.join(bird.folder, 'mounts/configmap/rows');
  await mkdir(folder, { recursive: true });
  await writeFile(path.join(folder, 'data.csv'), fileOf(rows));
  return bird;
}

export const modelUrl = (flock: Flock, name: string): string =>
  `${flock.birds.get(name)?.running.url}/v1/models/digits`;

/** Undefined while the validator cannot tell. */
export async function evaluationBy(flock: Flock, name: string): Promise<ModelEvaluation | undefined> {
  const answer = await fetch(`${modelUrl(flock, name)}/evaluation`);
  return ModelEvaluation.safeParse(await answer.json()).data;
}
