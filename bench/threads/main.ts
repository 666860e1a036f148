import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Flock } from '../../test/unit/validator/flock.ts';
import { answering, smallModels } from '../../test/unit/validator/small-models.ts';
import { measured, row, table, writeFigures } from '../figures.ts';
import { wholeNumber } from '../parts.ts';

const HELP = `Measures the memory of one validator, with its signer, while many small Models train, are certified and answer.

    npm run bench -- threads [--json FILE] [--models N] [--seconds N]

  --json FILE   also write the figures to a file, as a JSON array
  --models N    number of Models (default 50)
  --seconds N   how long they run once all of them answer (default 60)
  --help        show this help`;

const { values } = parseArgs({
  options: {
    json: { type: 'string' },
    models: { type: 'string', default: '50' },
    seconds: { type: 'string', default: '60' },
    help: { type: 'boolean', default: false },
  },
});
if (values.help) {
  console.log(HELP);
  process.exit(0);
}
const [count, seconds] = [wholeNumber('models', values.models), wholeNumber('seconds', values.seconds)];
const peakMib = (): number => process.resourceUsage().maxRSS / 1024;

const models = smallModels(count, 1000);
await using flock = await Flock.make();
const bird = await flock.hatch('tern');
await flock.charter([bird.member], models.slice(0, 1));
const { running } = await flock.start(bird);
await answering(running.url, models.slice(0, 1));
const one = peakMib();
await flock.charter([bird.member], models);
await answering(running.url, models);
for (const end = performance.now() + seconds * 1000; performance.now() < end; await sleep(1000))
  await answering(running.url, models);
const all = peakMib();

const rows = [
  row('one_model_mib', one, 'MiB', 'peak resident memory'),
  row('all_models_mib', all, 'MiB', `the same with ${count} Models`),
  row('further_model_mib', (all - one) / (count - 1), 'MiB', 'for each further Model'),
];
console.log(table(rows, { ...measured, detail: ({ detail }) => detail }));
if (values.json !== undefined) await writeFigures(values.json, rows);
