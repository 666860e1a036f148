import { parseArgs } from 'node:util';
import { runCampaign } from './campaign.ts';

const HELP = `Lets three honest validators audit every update of each other, with restarts, changes of spec, data and release,
repartitions and flipped bits.

Usage: npm run test:audits -- [--seed SEED] [--count N]

  --seed SEED  selects all events (default 1)
  --count N    number of audited updates (default 10000)
  --help       this text

Ends with 1 if an update is found wrong twice, which would be evidence against an honest validator.
`;

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '10000' },
    help: { type: 'boolean' },
  },
});
const [seed, count] = [Number(values.seed), Number(values.count)];
if (values.help || !Number.isInteger(seed) || !Number.isInteger(count) || count < 1) {
  console.log(HELP);
  process.exit(values.help ? 0 : 2);
}

const { violations, counts } = await runCampaign(seed, count);
for (const violation of violations.slice(0, 20)) console.log(violation);
for (const what of [...counts.keys()].sort()) console.log(`${String(counts.get(what)).padStart(6)} ${what}`);
console.log(
  `${(counts.get('audited updates') ?? 0) - violations.length} passed, ${violations.length} failed, 0 skipped`,
);
process.exitCode = violations.length === 0 ? 0 : 1;
