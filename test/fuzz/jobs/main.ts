import { inspect, parseArgs } from 'node:util';
import { fuzzLive } from './live.ts';
import { fuzzPlanned } from './planned.ts';

const HELP = `Follows random jobs through matching, Models and status to a charter that is signed and opened.

  npm run fuzz:jobs -- --minutes 10           ten minutes from seed 1
  npm run fuzz:jobs -- --seed 7 --minutes 0   only the jobs of seed 7

  --seed N      the first seed (default 1)
  --minutes M   how long (default 2)
  --live        submit the jobs to Anvil, and give the charter to a running validator
  --help

Exits with 1 if jobs prevented a charter, a status or a version, or got a bond without being in the charter.
`;
const LIVE_JOBS = 24;

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    minutes: { type: 'string', default: '2' },
    live: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});
const [first, minutes] = [Number(values.seed), Number(values.minutes)];
if (values.help) {
  process.stdout.write(HELP);
} else if (!Number.isSafeInteger(first) || !(minutes >= 0)) {
  process.stderr.write('--seed takes a whole number, and --minutes a number from 0 on\n');
  process.exitCode = 2;
} else {
  const end = performance.now() + minutes * 60_000;
  const counts = { jobs: 0, chartered: 0, failed: 0 };
  let seed = first;
  do {
    try {
      const { jobs, chartered } = await (values.live ? fuzzLive(seed, LIVE_JOBS) : fuzzPlanned(seed));
      counts.jobs += jobs;
      counts.chartered += chartered;
    } catch (error) {
      counts.failed++;
      process.stderr.write(`seed ${seed}: ${inspect(error).slice(0, 1000)}\n`);
    }
    seed++;
  } while (performance.now() < end);
  process.stdout.write(`${JSON.stringify({ seeds: [first, seed - 1], ...counts })}\n`);
  process.exitCode = counts.failed === 0 ? 0 : 1;
}
