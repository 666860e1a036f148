/** Real validators in this process that train in common rounds, as the owners of a joint network or as one fleet. No operator runs. */

import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect } from 'vitest';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { agreedSpecOf, modelProblems } from '../../../../src/network/joint/index.ts';
import type { TrainingModel } from '../../../../src/network/membership/index.ts';
import { POLL_MS } from '../../../../src/validator/learn/data/data-watch.ts';
import type { World } from '../../../../src/validator/world.ts';
import { WARD_DATA } from '../../ml/learning/wards.ts';
import { withLocalFields } from '../../network/joint/signed-spec.ts';
import { digits, eventually, type Flock } from '../flock.ts';
import type { Consortium, Owner } from '../joint/consortium.ts';

export type Bird = Owner['birds'][0];
/** What a validator shows of its model. */
export type Shown = Awaited<ReturnType<Flock['status']>>;

export interface Validators {
  readonly flock: Flock;
  readonly birds: readonly Bird[];
}

/** Learning that stops after about twenty rounds. */
export const BRIEFLY = {
  commonRounds: {},
  waitMilliseconds: 10,
  localSteps: 40,
  earlyStopping: { patience: 200, minDelta: '0.1' },
};

export const WARDS = {
  architecture: { preset: 'logistic' },
  data: WARD_DATA,
  learning: BRIEFLY,
  versions: { everyAge: 200 },
};

/** The model in the charter of an owner. @param local the fields that are not agreed */
export function agreedModel(spec: object, local: object = {}, generation = 1): TrainingModel {
  const { spec: agreed } = agreedSpecOf(spec);
  expect(modelProblems(agreed)).toEqual([]);
  const whole = withLocalFields(agreed, { serving: { version: 'best' }, ...local });
  return { ...digits(), generation, spec: TrainingSpec.parse(whole) };
}

/** Looks for new own data more often. After a slow poll, the wait is a multiple of the measured time. */
export const sleep: World['sleep'] = (ms, signal) =>
  setTimeout(ms === POLL_MS || (ms > POLL_MS && !Number.isInteger(ms)) ? 200 : ms, undefined, { signal });

/** Starts an owner for each file. All but the first only dial out. */
export async function startOwners(
  consortium: Consortium,
  files: readonly string[],
  world: Partial<World> = {},
): Promise<[Owner, ...Owner[]]> {
  const owners = await Promise.all(
    files.map((file, at) => consortium.owner('abcd'[at]!, at === 0 ? 'exposed' : 'dials', [file])),
  );
  await consortium.agree(owners);
  for (const owner of owners) await consortium.start(owner, { sleep, ...world });
  return owners as [Owner, ...Owner[]];
}

export const giveRows = ({ folder }: Bird, rows: string) => writeFile(path.join(folder, 'own.csv'), rows);
export const loseVolume = ({ folder }: Bird, part = '') => rm(path.join(folder, 'state', part), { recursive: true });

export const shownBy = (all: readonly Validators[]): Promise<Shown[]> =>
  Promise.all(all.flatMap(({ flock, birds }) => birds.map(async ({ name }) => (await flock.status(name)).models[0])));

/** Waits until this holds for each validator. A failure has what they showed. */
export async function until(
  what: string,
  all: readonly Validators[],
  holds: (one: Shown, first: Shown) => unknown,
): Promise<Shown[]> {
  let shown: Shown[] = [];
  return eventually(what, 90, async () => {
    shown = await shownBy(all);
    return shown.every((one) => one !== undefined && holds(one, shown[0])) ? shown : undefined;
  }).catch((cause: unknown) => {
    throw new Error(shown.map((one) => JSON.stringify(one)).join('\n'), { cause });
  });
}

/** Waits until all call the rounds final, and have measured the same best version. @param above a height that was certified before */
export const untilFinal = (all: readonly Validators[], above = 0): Promise<Shown[]> =>
  until(
    `one final result above version ${above}`,
    all,
    ({ commonRounds, best, certified, age, problem }, first) =>
      commonRounds?.final &&
      problem === undefined &&
      (certified ?? best)?.age > above &&
      best?.metrics &&
      best.cid === first.best?.cid &&
      age === first.age,
  );

export const sharesIn = ({ commonRounds }: Shown): Record<string, number> =>
  Object.fromEntries(commonRounds.members.map(({ name, share }: Shown) => [name, share]));
