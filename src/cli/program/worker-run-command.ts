/** `murmur worker run`: the lender's command, which needs no cluster. */
import { type Command, InvalidArgumentError } from 'commander';
import { isQuantity, parseQuantity } from '../../lib/base/index.ts';
import { withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { RPC_HELP } from './chain-flags.ts';

const atLeast =
  (least: string, examples: string) =>
  (text: string): number => {
    if (isQuantity(text) && parseQuantity(text) >= parseQuantity(least)) return parseQuantity(text);
    throw new InvalidArgumentError(`Write an amount of at least ${least}, such as ${examples}.`);
  };

export function addWorkerRun(worker: Command, io: Io): void {
  const run = worker
    .command('run')
    .description("Lend this computer: train somebody's model until Ctrl-C. It needs no cluster.")
    .argument('<file>', 'the file of murmur worker invite or enlist; - for standard input')
    .option('--cpus <cores>', 'cores to use (default: half of the machine)', atLeast('0.05', '4 or 0.5'))
    .option('--memory <size>', 'memory to use at most (default: half of the machine)', atLeast('512Mi', '4Gi'))
    .option('--disk <size>', 'space for cached pretrained models (default: 20Gi)', atLeast('1Mi', '50Gi'))
    .option('--gpu', 'train adapters on a GPU, through WebGPU')
    .option('--rpc <url>', `if enlisted: ${RPC_HELP})`)
    .option('--min-price <tokens>', 'if enlisted: stop below this price (default: that when you enlisted)')
    .option('--write-off', 'if enlisted: work although earlier pay is overdue');
  withExamples(withOutput(run), [
    ['murmur worker run laptop.json', 'lend half of the cores and memory'],
    ['murmur worker run laptop.json --cpus 4 --memory 4Gi', 'set the limits'],
  ]).action(async (file, flags) => (await import('../commands/worker/run.ts')).workerRun({ ...flags, file }, io));
}
