import { equal } from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { seeded } from '../../../../src/lib/base/index.ts';
import { Model } from '../../../../src/operator/kinds.ts';
import { modelFolder } from '../../../unit/ml/learning/lora/engines.ts';
import { MockHub } from '../../../unit/ml/pretrained/mock-hub.ts';
import { Home } from '../../cluster.ts';
import { type FleetState, inStates, turnText } from '../rest.ts';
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
  /** Those in which each step finds the fleets, in turn. Default: awake. */
  readonly states?: readonly FleetState[];
  /** A change of the Model after its first run. */
  readonly spec?: object;
  readonly log: (line: string) => void;
}

/** Trains a Model, takes the steps, and checks its answers after each. Throws at the first violation. */
export async function runGatedLife({
  subject,
  seed,
  steps,
  states = ['awake'],
  spec = {},
  log,
}: GatedLifeOptions): Promise<void> {
  await using hub = await MockHub.start({ [BASE_REPOSITORY]: modelFolder('llama') });
  // The slow disk changes a module of the sources, of which a bundle has its own copy.
  const home = await Home.make({ MURMURATION_BUNDLE: 'off' });
  Object.assign(home.env, { HF_ENDPOINT: hub.url });
  const life = new GatedLife(home, seed, SUBJECTS[subject]);
  const turns = inStates(steps, states);
  try {
    log(`${subject}, seed ${seed}: ${turns.map(turnText).join(', ')}`);
    const manifest = join(home.folder, 'fleets.yaml');
    await writeFile(manifest, life.fleets);
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
    const { code, err } = await life.train('good', '--network', 'default', ...life.subject.flags);
    equal(code, 0, err);
    await home.client.patch(Model, { namespace: 'default', name: life.name }, { spec });
    await expectServed(life);
    log(`start: ${await checkAnswers(life)}`);
    for (const turn of turns) {
      const begun = performance.now();
      life.state = turn.state;
      const note = await GATED_STEPS[turn.name](life);
      equal(life.state, 'awake', 'the step has not brought the fleets to rest');
      await followAllAdvice(life);
      const figures = [await checkAnswers(life), note ?? []].flat().join(', ');
      log(`${turnText(turn)}: ${figures} (${Math.round((performance.now() - begun) / 1000)} s)`);
    }
  } catch (error) {
    log(`The status at the failure: ${await life.model().then(({ status }) => JSON.stringify(status), String)}`);
    log((await home.murmur('logs', '--since', '3m')).out);
    throw error;
  } finally {
    await home.remove();
  }
}
