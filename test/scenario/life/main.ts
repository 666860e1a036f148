import { parseArgs } from 'node:util';
import { runLife } from './run.ts';

const HELP = `Takes a Model on an embedded cluster through new exports, edited specs, scaling, restarts, pulls and restores, and full volumes.

Usage: npm run test:life -- [--seed SEED] [--rounds N]

  --seed SEED  selects the rows, the steps and their order (default 1)
  --rounds N   how often each step is taken (default 10)
  --help       this text

Ends with 1 if a Ready Model does not answer, or if a reported metric does not hold on unseen rows.
`;

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '10' },
    help: { type: 'boolean' },
  },
});
const [seed, rounds] = [Number(values.seed), Number(values.rounds)];
if (values.help || !Number.isInteger(seed) || !Number.isInteger(rounds) || rounds < 1) {
  console.log(HELP);
  process.exit(values.help ? 0 : 2);
}
await runLife(seed, rounds, console.log);
