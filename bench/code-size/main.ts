import { grid } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';
import { measure } from './measure.ts';

const HELP = `Measures the peak memory of validators that train a large Model with code, up to its pulled weights. Needs Linux.

    npm run bench -- code-size [--weights N] [--validators N] [--rounds N]

  --weights N      NumPy arrays with this many weights. Default: all of BERT-base in PyTorch, which needs 12 GB of memory and of disk
  --validators N   default 2
  --rounds N       default 6. A version is certified after the fifth, and another after the last
  --help           show this help

Examples:
  npm run bench -- code-size
  npm run bench -- code-size --weights 30000000 --validators 4`;

const { values } = commandLine(HELP, {
  options: {
    weights: { type: 'string' },
    validators: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '6' },
  },
});
// Ctrl-C and `timeout` end the command too. This process then has to remove its cluster.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => undefined);
const { weightBytes, peaks, progress } = await measure({
  weights: values.weights === undefined ? 'bert' : wholeNumber('weights', values.weights),
  validators: wholeNumber('validators', values.validators),
  rounds: wholeNumber('rounds', values.rounds),
});
console.error(progress);
const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(0);
const rows = peaks.map((peak, at) => [
  String(at),
  megabytes(weightBytes),
  megabytes(peak),
  (peak / weightBytes).toFixed(2),
]);
console.log(grid(['validator', 'weights, MB', 'peak memory, MB', 'times the weights'], rows));
