import { PREVIOUS_COMMIT } from '../../test/unit/releases/sources.ts';
import { grid } from '../figures.ts';
import { commandLine, refuse } from '../parts.ts';
import { killedOperator, oldVolume, sharedKey, twoOperators, wrongTime } from './keys.ts';
import { lostMachine, partition } from './machines.ts';
import { Records } from './records.ts';
import { brokenImage, releases } from './releases.ts';
import type { Scenario } from './scenario.ts';
import { Stage } from './stage.ts';

/** What happens in each scenario, by name. */
const SCENARIOS = {
  releases: 'the chart is upgraded from the last release',
  machine: 'the kubelet of a machine stops, and a pod there is deleted by force',
  volume: 'the volume of a validator is restored from an old copy',
  key: 'two ValidatorNodes name one stake key, and its reservation is deleted',
  killed: 'both operators are killed while a stake key is being reserved',
  operators: 'the active operator freezes, and resumes when another one is active',
  clock: 'the clock of a validator jumps to 10 minutes ahead, and to 10 minutes behind',
  image: 'the fleet is upgraded to an image that crashes',
  partition: 'the fleet is upgraded while one machine is cut off from the others',
} as const;
type Name = keyof typeof SCENARIOS;

const HELP = `Checks on a kind cluster that no failure makes a validator sign two versions of one height, or loses a chunk.

    npm run test:trust -- [--only NAME[,NAME]]
    npm run test:trust -- --deposits [--rounds N | --embedded]

  --only NAMES     run only these comma-separated scenarios
  --deposits       instead, run validators with deposits in this process, and the contracts on Anvil
  --rounds N       how often --deposits causes each fault (default 1)
  --embedded       with --deposits: check the operator's part on the embedded cluster, with fewer faults
  --help           show this help

It creates the kind cluster "murmuration-trust" and deletes it at the end; KEEP=1 keeps it for the next run. It takes about half
an hour. Four validators learn and vote all the time. Every five seconds the signing records, certificates and evidence on all
volumes are read. They are merged at the end. The exit code is 1 if a scenario fails, or if a key has signed two versions of one
height, a height has two certified versions, or a chunk was on no disk.

With --deposits it needs no cluster, and takes a few minutes. Signers are killed, lose their volumes, get old ones back, and run
twice. Each is then asked for a second version at its earlier heights, and every double vote is sent to the contract. The exit code
is 1 if an honest key is slashed, or a deliberate double vote is not.

Scenarios:
${Object.entries(SCENARIOS)
  .map(([name, what]) => `  ${name.padEnd(10)} ${what}`)
  .join('\n')}`;

const { values } = commandLine(HELP, {
  options: {
    only: { type: 'string' },
    deposits: { type: 'boolean', default: false },
    embedded: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '1' },
  },
});
const names = (values.only?.split(',') ?? Object.keys(SCENARIOS)) as readonly Name[];
const unknown = names.find((name) => !(name in SCENARIOS));
if (unknown !== undefined) refuse(`There is no scenario "${unknown}". See --help.`);

const progress = (line: string): void => console.error(`${new Date().toISOString().slice(11, 19)} ${line}`);
if (values.deposits) {
  if (values.only !== undefined)
    refuse('--only chooses scenarios on the cluster, so it does not work with --deposits.');
  if (!/^[1-9]\d{0,3}$/.test(values.rounds)) refuse('--rounds must be a number from 1 to 9999.');
  if (values.embedded) {
    await (await import('./deposits/embedded.ts')).runOnEmbedded(progress);
    console.log('The signers consented, voted, stopped only after the gap, and were not slashed.');
    process.exit(0);
  }
  const { runWithDeposits } = await import('./deposits/main.ts');
  process.exit((await runWithDeposits(Number(values.rounds), progress)) ? 0 : 1);
}
if (values.embedded) refuse('--embedded needs --deposits.');
const stage = await Stage.make(progress);
const records = new Records(stage);
const rows: string[][] = [];
try {
  progress('building the images');
  const now = await stage.build();
  const before = names.includes('releases') ? await stage.buildCommit(PREVIOUS_COMMIT) : now;
  const scenarios: Readonly<Record<Name, Scenario>> = {
    releases: releases(now),
    machine: lostMachine,
    volume: oldVolume,
    key: sharedKey,
    killed: killedOperator,
    operators: twoOperators,
    clock: wrongTime,
    image: brokenImage(now),
    partition,
  };
  await stage.install(before);
  await stage.createFleet();
  await stage.ready(300, before.image);
  records.start();
  await stage.versions(2, 180);
  for (const name of names) await run(name, scenarios[name]);
} finally {
  await records.stop();
  if (process.env.KEEP !== '1') await stage.remove();
}
console.log(
  grid(['scenario', 'what was done', 'what was seen', 'versions', 'longest pause', 'fewest copies of a chunk'], rows),
);
const { faults, votes, heights } = records;
console.log(`\n${votes} votes on ${heights} heights: ${faults.length === 0 ? 'no double vote' : faults.join('\n')}`);
if (faults.length > 0) process.exitCode = 1;

async function run(name: Name, scenario: Scenario): Promise<void> {
  progress(`${name}: ${SCENARIOS[name]}`);
  records.begin();
  let seen: string;
  try {
    seen = await scenario(stage);
    await stage.replicated(180);
  } catch (error) {
    process.exitCode = 1;
    progress(String(error));
    seen = `FAILED: ${String(error).split('\n')[0]}`;
  }
  const { versions, longestPause, fewestCopies } = await records.end();
  // Each scenario waits for new versions, so without any the records are incomplete.
  if (versions === 0 || fewestCopies < 1) process.exitCode = 1;
  progress(
    `${name}: ${seen}; ${versions} versions, longest pause ${longestPause.toFixed(0)} s, ${fewestCopies} copies`,
  );
  rows.push([
    `\`${name}\``,
    SCENARIOS[name],
    seen,
    String(versions),
    `${longestPause.toFixed(0)} s`,
    String(fewestCopies),
  ]);
}
