import { parseArgs } from 'node:util';
import { runSchedule } from './schedule.ts';

const HELP = `Runs seeded schedules of agreements and votes between owners, of which one lies or is restored from backups.

Usage: npm run test:agreements -- [--from SEED] [--count N] [--quorum FRACTION]

  --from SEED        first seed (default 1)
  --count N          number of schedules (default 10000)
  --quorum FRACTION  quorum of certificates instead of the agreement's; 2/3 leads to conflicts
  --help             this text

Ends with 1 if a height has two certificates under one agreement, two complete agreements have one number, or honest owners
do not converge.
`;

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    count: { type: 'string', default: '10000' },
    quorum: { type: 'string' },
    help: { type: 'boolean' },
  },
});
const [from, count] = [Number(values.from), Number(values.count)];
if (values.help || !Number.isInteger(from) || !Number.isInteger(count) || count < 1) {
  console.log(HELP);
  process.exit(values.help ? 0 : 2);
}

const totals = new Map<string, number>();
let failed = 0;
for (let seed = from; seed < from + count; seed++) {
  const { violations, counts } = await runSchedule(seed, values.quorum);
  for (const [what, number] of Object.entries(counts)) totals.set(what, (totals.get(what) ?? 0) + number);
  if (violations.length > 0 && ++failed <= 20) console.log(`seed ${seed}: ${violations.join('; ')}`);
}
console.log([...totals].map(([what, number]) => `${number} ${what}`).join(', '));
console.log(`${count - failed} passed, ${failed} failed, 0 skipped`);
process.exitCode = failed === 0 ? 0 : 1;
