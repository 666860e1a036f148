import { equal } from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { seeded } from '../../../../src/lib/base/index.ts';
import { modelFolder } from '../../../unit/ml/learning/lora/engines.ts';
import { MockHub } from '../../../unit/ml/pretrained/mock-hub.ts';
import { Home } from '../../cluster.ts';
import { shuffled } from '../table.ts';
import { checkAnswers, followAllAdvice } from './checks.ts';
import { GatedLife } from './gated-life.ts';
import { expectServed, GATED_STEPS, type GatedStepName } from './steps.ts';
import { BASE_REPOSITORY, SUBJECTS, type SubjectName } from './subjects.ts';

/** Each step `rounds` times, in an order that the seed gives. */
export function gatedStepsOf(seed: number, rounds: number): readonly GatedStepName[] {
  const names = Object.keys(GATED_STEPS) as GatedStepName[];
  return shuffled(Array.from({ length: rounds }, () => names).flat(), seeded(seed));
}

export interface GatedLifeOptions {
  readonly subject: SubjectName;
  readonly seed: number;
  readonly steps: readonly GatedStepName[];
  readonly log: (line: string) => void;
}

/** Trains a Model, takes the steps, and checks its answers after each. Throws at the first violation. */
export async function runGatedLife({ subject, seed, steps, log }: GatedLifeOptions): Promise<void> {
  await using hub = await MockHub.start({ [BASE_REPOSITORY]: modelFolder('llama') });
  // The slow disk changes a module of the sources, of which a bundle has its own copy.
  const home = await Home.make({ MURMURATION_BUNDLE: 'off' });
  Object.assign(home.env, { HF_ENDPOINT: hub.url });
  const life = new GatedLife(home, seed, SUBJECTS[subject]);
  try {
    log(`${subject}, seed ${seed}: ${steps.join(', ')}`);
    const manifest = join(home.folder, 'fleets.yaml');
    await writeFile(manifest, life.fleets);
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
    const { code, err } = await life.train('good', '--network', 'default', ...life.subject.flags);
    equal(code, 0, err);
    await expectServed(life);
    log(`start: ${await checkAnswers(life)}`);
    for (const name of steps) {
      const begun = performance.now();
      const note = await GATED_STEPS[name](life);
      await followAllAdvice(life);
      const figures = [await checkAnswers(life), note ?? []].flat().join(', ');
      log(`${name}: ${figures} (${Math.round((performance.now() - begun) / 1000)} s)`);
    }
  } catch (error) {
    log(`The status at the failure: ${await life.model().then(({ status }) => JSON.stringify(status), String)}`);
    log((await home.murmur('logs', '--since', '3m')).out);
    throw error;
  } finally {
    await home.remove();
  }
}
