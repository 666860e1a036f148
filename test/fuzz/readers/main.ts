import { parseArgs } from 'node:util';
import { FORMATS, randomFile } from './random-files.ts';
import { TimedReader } from './timed-reader.ts';

const HELP = `Reads data files with random changes: ${FORMATS.join(', ')}.

Each file must give a valid table or a DataError within the time limit. Each seed makes one file of each format.

  npm run fuzz:readers -- --minutes 10           ten minutes from seed 1
  npm run fuzz:readers -- --seed 7 --minutes 0   only the files of seed 7

  --seed N      the first seed (default 1)
  --minutes M   how long (default 2)
  --limit S     seconds for one file (default 5, more on a slow machine)
  --help

Exits with 1 if a file caused another error, a crash or a hang.
`;

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    minutes: { type: 'string', default: '2' },
    limit: { type: 'string', default: '5' },
    help: { type: 'boolean', default: false },
  },
});
const [first, minutes, limit] = [Number(values.seed), Number(values.minutes), Number(values.limit)];
if (values.help) {
  process.stdout.write(HELP);
} else if (!Number.isSafeInteger(first) || !(minutes >= 0) || !(limit > 0)) {
  process.stderr.write('--seed takes a whole number, --minutes a number from 0 on, --limit a number above 0\n');
  process.exitCode = 2;
} else {
  const reader = new TimedReader();
  const end = performance.now() + minutes * 60_000;
  const counts = { read: 0, refused: 0, failed: 0 };
  let seed = first;
  do {
    for (const format of FORMATS) {
      const { kind, text } = await reader.read(randomFile(format, seed), limit * 1000);
      counts[kind]++;
      if (kind === 'failed') process.stderr.write(`${format}, seed ${seed}: ${text}\n`);
    }
    seed++;
  } while (performance.now() < end);
  reader.close();
  process.stdout.write(`${JSON.stringify({ seeds: [first, seed - 1], ...counts })}\n`);
  process.exitCode = counts.failed === 0 ? 0 : 1;
}
