/** Real validators that send their model to three others in every round. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CharterModel } from '../../src/network/membership/index.ts';
import { Fleet, type RunningValidator } from '../learning/processes/fleet.ts';
import { MIN_WAIT_MS, NEVER, uidOf } from '../learning/processes/runs.ts';
import { TASKS } from '../learning/tasks.ts';
import { GENERATION_LEARNING } from '../lora/generation.ts';
import type { Context } from '../models/context.ts';
import { LORA, specOf } from '../models/language-task.ts';
import { fleetOptions, modelOf, reportedByAll } from '../models/stage.ts';
import { samplesOf, sum } from '../operator/parse-metrics.ts';
import { forgetFunctions, type Profile, profile } from './profile.ts';

export const VALIDATORS = 4;
const ROWS = 200;
/** Reading the metrics of a validator costs as much as several messages. */
const POLL_MS = 2000;
const TIME_LIMIT_MS = 1_800_000;

export interface Case {
  readonly model: 'adapter' | 'digits';
  readonly bits: 8 | 32;
}

export const nameOf = ({ model, bits }: Case): string => `${model}-${bits}`;

/** What validators have done, all together. */
interface Counts {
  readonly rounds: number;
  readonly messages: number;
  readonly bytes: number;
}

export interface Measured extends Counts {
  readonly profile: Profile;
}

/** Trains the cases one after the other in the same validators, and profiles about `rounds` rounds of each validator. */
export async function* measureFleet(
  context: Context,
  cases: readonly Case[],
  rounds: number,
): AsyncGenerator<readonly [Case, Measured]> {
  const signal = AbortSignal.timeout(TIME_LIMIT_MS);
  const claims = cases.some(({ model }) => model === 'adapter') ? codeTask(context) : {};
  const [first] = cases.map(charterModelOf);
  if (first === undefined) return;
  await using fleet = await Fleet.start(
    fleetOptions(context, { validators: VALIDATORS, model: first, claims, signal }),
    async () => undefined,
  );
  const pids = fleet.validators.flatMap(({ process }) => process.pid ?? []);
  for (const [at, which] of cases.entries()) {
    const model = charterModelOf(which, at);
    await begin(fleet, model, signal);
    const counts = (): Promise<Counts> => countsOf(fleet.validators, model.name);
    // V8 compiles most functions at the start.
    await untilRounds(fleet.validators, model.name, rounds / 3, signal);
    const [stacks, done] = await profile(pids, context.folder(), async () => {
      const before = await counts();
      await untilRounds(fleet.validators.slice(0, 1), model.name, before.rounds / VALIDATORS + rounds, signal);
      const after = await counts();
      fleet.go(0);
      const since = (what: keyof Counts): number => after[what] - before[what];
      return { rounds: since('rounds'), messages: since('messages'), bytes: since('bytes') };
    });
    yield [which, { ...done, profile: stacks }];
  }
  // A validator cannot stop while its update is held back.
  fleet.go();
  await fleet.stop();
  forgetFunctions(pids);
}

/** No version is proposed, and a round of the adapter has one row, so that little else is in the profile. */
function charterModelOf(which: Case, seed: number): CharterModel {
  const exchange = { fanout: VALIDATORS - 1, waitMilliseconds: MIN_WAIT_MS, compression: { bits: which.bits } };
  const oneRow = { batchSize: 1, localSteps: 1, explicit: ['batchSize', 'localSteps'] };
  const spec =
    which.model === 'digits'
      ? { architecture: { preset: 'mlp' }, data: TASKS.digits.data, learning: exchange }
      : specOf(
          { ...GENERATION_LEARNING, ...exchange, ...oneRow },
          { ...LORA, targetModules: ['all-linear'] },
          { testRows: 4, validationRows: 4 },
        );
  return { ...modelOf({ ...spec, versions: { everyAge: NEVER } }), uid: uidOf(seed), name: nameOf(which) };
}

/** Replaces the model of the charter, and does what the operator does for a pretrained one. */
async function begin(fleet: Fleet, model: CharterModel, signal: AbortSignal): Promise<void> {
  fleet.go();
  await fleet.amend(model);
  if (model.spec.architecture.pretrained === undefined) return;
  const pin = await reportedByAll(fleet, signal, ({ pretrained }) => pretrained?.pin);
  await fleet.amend({ ...model, pin });
  const base = await reportedByAll(fleet, signal, ({ pretrained }) => pretrained?.base);
  await fleet.amend({ ...model, pin, base });
}

/** The base and some rows of the task `code` of the scaling benchmark. */
function codeTask(context: Context): { readonly base: string; readonly data: string } {
  const folder = join(context.options.models, 'code-task');
  if (!existsSync(join(folder, 'rows.json'))) context.script('code_task.py', { folder });
  const rows = (JSON.parse(readFileSync(join(folder, 'rows.json'), 'utf8')) as string[]).slice(0, ROWS);
  const data = context.folder();
  writeFileSync(join(data, 'train.jsonl'), rows.map((text) => `${JSON.stringify({ text })}\n`).join(''));
  return { base: join(folder, 'base'), data };
}

async function untilRounds(
  validators: readonly RunningValidator[],
  model: string,
  rounds: number,
  signal: AbortSignal,
): Promise<void> {
  for (const validator of validators)
    while ((await countsOf([validator], model)).rounds < rounds) await sleep(POLL_MS, undefined, { signal });
}

async function countsOf(validators: readonly RunningValidator[], model: string): Promise<Counts> {
  const texts = await Promise.all(validators.map(async ({ url }) => (await fetch(`${url}/metrics`)).text()));
  const total = (metric: string): number => {
    const samples = texts.flatMap((text) => samplesOf(text, metric));
    return sum(samples.filter(({ labels }) => labels.model === model && labels.direction !== 'in'));
  };
  return {
    rounds: total('murmuration_update_seconds_count'),
    messages: total('murmuration_exchanges_total'),
    bytes: total('murmuration_exchange_bytes_total'),
  };
}
