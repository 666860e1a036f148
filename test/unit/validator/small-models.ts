import type { TrainingModel } from '../../../src/network/membership/index.ts';
import { digits, eventually } from './flock.ts';

/** Logistic regressions of 650 weights, which one validator certifies by itself. */
export function smallModels(count: number, waitMilliseconds: number): TrainingModel[] {
  const versions = { everyAge: 100, minimumVoters: 1 };
  return Array.from({ length: count }, (_, i) => ({
    ...digits({ architecture: { preset: 'logistic' }, learning: { waitMilliseconds }, versions, shards: {} }),
    uid: `b8a7c0de-0000-4000-8000-${String(i).padStart(12, '0')}`,
    name: `branch-${i}`,
  }));
}

/** Waits until each model has a certified version and answers. */
export async function answering(url: string, models: readonly TrainingModel[]): Promise<void> {
  await eventually('certified versions', 300, async () => {
    const { models: seen } = (await (await fetch(`${url}/status`)).json()) as { models: TrainingModel[] };
    return seen.filter(({ certified }) => certified !== undefined).length === models.length || undefined;
  });
  const body = JSON.stringify({ instances: [Array(64).fill(0)] });
  for (const { name } of models)
    await eventually(`an answer of ${name}`, 120, async () => {
      const headers = { 'content-type': 'application/json' };
      const answer = await fetch(`${url}/v1/models/${name}:predict`, { method: 'POST', headers, body });
      return ((await answer.json()) as { predictions?: unknown }).predictions;
    });
}
