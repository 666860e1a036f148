import { writeFigures } from '../figures.ts';
import { commandLine, listed, type PartFigures, Parts, wholeNumber } from '../parts.ts';
import { EXACT_FIGURES, exact } from './exact.ts';
import { type FigureName, type Row, table } from './figures.ts';
import { largeSteps } from './large-steps.ts';
import { memory } from './memory.ts';
import { steps } from './steps.ts';

const PARTS = {
  steps: [
    'dense_32_steps_s',
    'dense_128_steps_s',
    'dense_1024_steps_s',
    'convolution_steps_s',
    'convolution_28_steps_s',
  ],
  large: ['large_dense_steps_s', 'large_images_28_steps_s', 'large_images_64_steps_s'],
  exact: EXACT_FIGURES,
  memory: ['memory_times'],
} as const satisfies PartFigures<FigureName>;

const HELP = `Measures how fast a validator trains, and how much memory a large model takes. The part steps compares with NumPy, the part large
with TensorFlow for Python, which it installs first (1.6 GB). The part exact measures the cost of exact arithmetic.

    npm run bench -- step [--json FILE] [--only NAME[,NAME]] [--rounds N] [--units N]

  --json FILE   also write the figures to a file, as a JSON array
  --only NAMES  run only these comma-separated parts or figures
  --rounds N    number of rounds, of which the median counts (default 7)
  --units N     units of the two hidden layers in the part memory (default 4000: 16 million weights)
  --help        show this help

Parts and their figures:
${listed(PARTS)}

Examples:
  npm run bench -- step --json figures.json
  npm run bench -- step --only memory --units 1000    a small test run`;

const { values } = commandLine(HELP, {
  options: {
    json: { type: 'string' },
    only: { type: 'string' },
    rounds: { type: 'string', default: '7' },
    units: { type: 'string', default: '4000' },
  },
});
const [rounds, units] = [wholeNumber('rounds', values.rounds), wholeNumber('units', values.units)];
const parts = new Parts<keyof typeof PARTS, Row>(PARTS, values.only, (line) => console.error(line));
await parts.run('steps', () => steps(rounds));
await parts.run('large', () => largeSteps(rounds));
await parts.run('exact', () => exact(rounds));
await parts.run('memory', async () => memory(units));
console.log(table(parts.rows));
if (values.json !== undefined) await writeFigures(values.json, parts.rows);
