import { table } from '../figures.ts';
import { Folders } from '../learning/processes/folders.ts';
import { commandLine, Parts, refuse, wholeNumber } from '../parts.ts';
import { complaintAbout, OUTCOME_COLUMNS, runCheats } from './cheats.ts';
import { costTable, measureCost } from './cost.ts';
import { measureOdds, oddsTable } from './odds.ts';
import { CHEATS, type CheatName } from './roles.ts';

/** The cheaters of each fleet. */
const FLEETS: readonly (readonly CheatName[])[] = [
  ['no-training-silent', 'fewer-steps', 'half-of-the-updates', 'silent-to-some'],
  ['other-rows', 'copied-claims', 'only-when-asked', 'saturated-weights'],
  ['no-training', 'forged-answers'],
  ['colluding', 'colluding', 'colluding'],
];
/** No fleet takes this long, apart from the time that it is asked to train. */
const PATIENCE_MS = 600_000;

const HELP = `Measures what audits cost, and whether cheating pays. Exits with 1 if it does, or if an honest validator is convicted.

    npm run bench -- audits [--only PARTS] [--updates N] [--cheats NAMES] [--seconds N] [--runs N]

  --only PARTS     digits and mnist (CPU time with and without audits), cheats, odds; separated by commas (default: all)
  --updates N      updates of each validator for the CPU time; the first half is shown apart (default 600)
  --cheats NAMES   run one fleet with these cheaters: ${Object.keys(CHEATS).join(', ')}
  --seconds N      how long a fleet with cheaters trains (default 45)
  --runs N         simulated runs for each figure of odds (default 400)
  --help           show this help`;

const { values } = commandLine(HELP, {
  options: {
    only: { type: 'string' },
    updates: { type: 'string', default: '600' },
    cheats: { type: 'string' },
    seconds: { type: 'string', default: '45' },
    runs: { type: 'string', default: '400' },
  },
});
const updates = wholeNumber('updates', values.updates);
const seconds = wholeNumber('seconds', values.seconds);
const runs = wholeNumber('runs', values.runs);
const named = values.cheats
  ?.split(',')
  .map((name) =>
    Object.hasOwn(CHEATS, name) ? (name as CheatName) : refuse(`There is no cheat "${name}". See --help.`),
  );
const parts = new Parts({ digits: [], mnist: [], cheats: [], odds: [] }, values.only, console.error);

function complain(why: string | undefined): void {
  if (why === undefined) return;
  console.error(why);
  process.exitCode = 1;
}

using folders = new Folders();
for (const task of ['digits', 'mnist'] as const) {
  await parts.run(task, async () => {
    const signal = AbortSignal.timeout(PATIENCE_MS + updates * 1000);
    const costs = await measureCost(task, [Math.ceil(updates / 2), Math.max(2, updates)], folders, signal);
    console.log(`CPU microseconds for each step, without / with audits\n${costTable(costs)}\n`);
    return [];
  });
}
await parts.run('cheats', async () => {
  for (const cheats of named ? [named] : FLEETS) {
    const outcomes = await runCheats(cheats, seconds, folders, AbortSignal.timeout(PATIENCE_MS + seconds * 1000));
    console.log(`${table(outcomes, OUTCOME_COLUMNS)}\n`);
    for (const outcome of outcomes) complain(complaintAbout(outcome));
  }
  return [];
});
await parts.run('odds', async () => {
  const odds = measureOdds(runs);
  console.log(oddsTable(odds));
  for (const { name, skipped, pay } of odds)
    if (skipped > 0 && Math.max(...pay) > 1) complain(`It pays on average if a validator ${name}.`);
  return [];
});
