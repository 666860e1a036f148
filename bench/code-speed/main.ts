import { join } from 'node:path';
import { flowerPython } from '../../test/code/python.ts';
import { grid } from '../figures.ts';
import { mean } from '../learning/mean.ts';
import { SLOW_LINK } from '../models/slow-link.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { startNodes } from '../skewed/nodes.ts';
import { type FleetResult, type SpeedCalls, trainByCommand, trainOnFleet, trainOnFlower } from './runs.ts';
import { configOf, type Setting } from './setting.ts';
import { timesOf } from './where-time-goes.ts';

/** Versions come every five rounds, so five targets in a row meet them at every distance. */
const TARGETS = 5;
/** The validators get so many more rounds, in case they need them. They are stopped at the target. */
const SPARE_ROUNDS = 15;
/** With more, the version of the last target's round would no longer be kept. */
const SPARE_ROUNDS_OF_COMMAND = 10;

/** Four members with a table of 1 MiB. A round trains for 0.6 seconds. */
const AGAINST_FLOWER = {
  equal: { goal: 'at most 1.1', rounds: 40, config: {}, link: undefined },
  slow: { goal: 'below 1', rounds: 20, config: { slowdown: '4' }, link: undefined },
  link: { goal: 'below 1', rounds: 15, config: {}, link: SLOW_LINK },
} as const;

/** A table of 16 KiB, since eight validators share two cores. Each size has the best step size of the seed 1. */
const SCALING = {
  rounds: 20,
  config: { tokens: '64', rows: '8192', seconds: '3.2', 'step-decay': '0.93', division: 'iid' },
  sizes: [
    { members: 1, stepSize: '0.4', goal: '' },
    { members: 4, stepSize: '1.5', goal: 'at least 3.3' },
    { members: 8, stepSize: '2.6', goal: 'at least 6' },
  ],
} as const;

const PARTS = [...Object.keys(AGAINST_FLOWER), 'scaling'];

const HELP = `Trains a Flower app on Flower over gRPC, and on validators in processes of their own, until a version with the same loss is certified.
The app learns with NumPy, and sleeps in proportion to its rows. Needs python3.

    npm run bench -- code-speed [--only A,B] [--seed N] [--runs N] [--rounds N] [--every-age N] [--asynchronous] [--bits N] [--train]

  --only A,B     equal: four equal members. slow: one is four times slower. link: 100 ms and 20 Mbit/s.
                 scaling: 4 and 8 validators against one (default: all)
  --seed N       seed of the first run, for the language and the rows (default 101)
  --runs N       runs of each kind, each with the next seed (default 1)
  --rounds N     the round of Flower, or of one validator, that gives the last target (default: 15 to 40, by part)
  --every-age N  versions.everyAge, in place of its default
  --asynchronous set learning.commonRounds.asynchronous
  --bits N       learning.compression.bits, in place of its default
  --train        run the validators with murmur train, which needs make build. Not for link, scaling or --every-age
  --help         show this help`;

const { values } = commandLine(HELP, {
  options: {
    only: { type: 'string', default: PARTS.join(',') },
    seed: { type: 'string', default: '101' },
    runs: { type: 'string', default: '1' },
    rounds: { type: 'string' },
    'every-age': { type: 'string' },
    asynchronous: { type: 'boolean', default: false },
    train: { type: 'boolean', default: false },
    bits: { type: 'string' },
  },
});
const numberOf = (flag: 'rounds' | 'every-age' | 'bits'): number | undefined =>
  values[flag] === undefined ? undefined : wholeNumber(flag, values[flag]);
const parts = values.only.split(',').map((one) => (PARTS.includes(one) ? one : refuse(`--only ${one}: see --help.`)));
const firstSeed = wholeNumber('seed', values.seed);
const seeds = Array.from({ length: wholeNumber('runs', values.runs) }, (_, run) => firstSeed + run);
const [chosenRounds, everyAge, bits] = [numberOf('rounds'), numberOf('every-age'), numberOf('bits')];
if (chosenRounds !== undefined && chosenRounds <= TARGETS) refuse(`--rounds must be above ${TARGETS}.`);
if (values.train && (everyAge !== undefined || parts.some((part) => part === 'link' || part === 'scaling')))
  refuse('--train needs --only equal or --only slow, and takes no --every-age.');
const flags = [...(bits === undefined ? [] : [`--bits=${bits}`]), ...(values.asynchronous ? ['--asynchronous'] : [])];
const spec = {
  code: {},
  learning: {
    ...(bits !== undefined && { compression: { bits } }),
    ...(values.asynchronous && { commonRounds: { asynchronous: true } }),
  },
  // All versions stay until they are measured.
  versions: { keep: 100, ...(everyAge !== undefined && { everyAge }) },
};

// The validators inherit it. Their logs tell when versions were certified.
process.env.LOG_LEVEL = 'info';
await using nodes = startNodes<SpeedCalls>(await flowerPython(), join(import.meta.dirname, 'nodes.py'));
const rows = { flower: [] as string[][], scaling: [] as string[][], times: [] as string[][] };
for (const seed of seeds) {
  for (const [part, { goal, rounds, ...setting }] of Object.entries(AGAINST_FLOWER))
    if (parts.includes(part))
      await compare(part, goal, { ...setting, members: 4, seed, rounds: chosenRounds ?? rounds });
  if (parts.includes('scaling')) await scale(seed);
}
const HEADS = {
  flower: [
    'part',
    'seed',
    'Flower',
    'without its evaluations',
    'here',
    'ratio',
    'worst target',
    'goal',
    'loss there',
    'here',
  ],
  scaling: ['validators', 'seed', 'time', 'rounds', 'speedup', 'goal'],
  times: [
    ...['run', 'seed', 'version', 'training', 'evaluations', 'further ones', 'partners', 'exchange'],
    ...['between rounds', 'votes', 'sent in a round'],
  ],
};
for (const name of ['flower', 'scaling', 'times'] as const)
  if (rows[name].length > 0) console.log(`${grid(HEADS[name], rows[name])}\n`);

async function compare(part: string, goal: string, setting: Setting): Promise<void> {
  const flower = await trainOnFlower(nodes, setting);
  const targets = targetsOf(flower.map(({ loss }) => loss));
  const { seconds, result } = await reach(part, setting, targets);
  const theirs = flower.slice(-TARGETS);
  const ratios = seconds.map((ours, at) => ours / (theirs[at]?.seconds ?? Number.NaN));
  const lossHere = result.versions.find(({ age }) => age === setting.rounds)?.loss;
  rows.flower.push([
    ...[part, String(setting.seed), shown(mean(theirs.map((round) => round.seconds)))],
    ...[shown(mean(theirs.map((round) => round.trainingSeconds))), shown(mean(seconds))],
    ...[mean(ratios).toFixed(2), Math.max(...ratios).toFixed(2), goal],
    ...[flower.at(-1)?.loss.toFixed(4) ?? '', lossHere?.toFixed(4) ?? ''],
  ]);
  if (part !== 'slow') return;
  const longer = configOf({ ...setting, rounds: 4 * setting.rounds });
  const best = Math.min(...(await nodes.call('computed_losses', setting.members, longer, setting.members - 1)));
  console.log(
    `With a round timeout that drops the slow member, FedAvg reaches ${best.toFixed(3)} in four times the rounds. The first target is ${targets[0]?.toFixed(3)}.\n`,
  );
}

async function scale(seed: number): Promise<void> {
  const rounds = chosenRounds ?? SCALING.rounds;
  let alone: { readonly targets: readonly number[]; readonly seconds: number } | undefined;
  for (const { members, stepSize, goal } of SCALING.sizes) {
    const setting = { members, seed, rounds, config: { ...SCALING.config, 'step-size': stepSize } };
    const targets = alone?.targets ?? targetsOf(await nodes.call('computed_losses', 1, configOf(setting), 1));
    const { seconds, ages } = await reach(`${members} of scaling`, setting, targets);
    alone ??= { targets, seconds: mean(seconds) };
    const speedup = (alone.seconds / mean(seconds)).toFixed(2);
    rows.scaling.push([String(members), String(seed), shown(mean(seconds)), mean(ages).toFixed(1), speedup, goal]);
  }
}

/** Each is halfway between the losses of two rounds, so that the last digits do not decide who meets it. */
function targetsOf(losses: readonly number[]): readonly number[] {
  return losses.map((loss, at) => (loss + (losses[at - 1] ?? loss)) / 2).slice(-TARGETS);
}

/** When the first version that meets each target was certified, and its age. Both are NaN if none does. */
async function reach(name: string, setting: Setting, targets: readonly number[]) {
  const result = values.train
    ? await trainByCommand(nodes, { ...setting, rounds: setting.rounds + SPARE_ROUNDS_OF_COMMAND }, flags)
    : await trainOnFleet(nodes, { ...setting, rounds: setting.rounds + SPARE_ROUNDS }, Math.min(...targets), spec);
  console.error(`${name}, seed ${setting.seed}: ${JSON.stringify(result.versions)}`);
  const versions = targets.map((target) => result.versions.find(({ loss }) => loss <= target));
  rows.times.push([name, String(setting.seed), ...cellsOf(result, versions.at(-1) ?? result.versions.at(-1))]);
  const column = (of: 'seconds' | 'age') => versions.map((version) => version?.[of] ?? Number.NaN);
  return { seconds: column('seconds'), ages: column('age'), result };
}

function cellsOf({ spans, sentBytes }: FleetResult, { age, seconds } = { age: 0, seconds: 0 }): string[] {
  const { training, evaluations, furtherEvaluations, partners, exchange, between, votes } = timesOf(
    spans,
    age,
    seconds,
  );
  const trained = spans[0]?.filter(({ work }) => work === 'train').length ?? 1;
  const times = [training, evaluations, furtherEvaluations, partners, exchange, between, votes];
  return [
    String(age),
    ...times.map(shown),
    sentBytes === undefined ? '' : `${(sentBytes / trained / 1e6).toFixed(2)} MB`,
  ];
}

function shown(seconds: number): string {
  return `${seconds.toFixed(2)} s`;
}
