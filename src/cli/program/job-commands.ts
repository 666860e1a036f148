/** `murmur job`: the commands of buyers, who pay a network to train a model. */
import type { Command } from 'commander';
import { withExamples } from '../flags.ts';
import type { Io } from '../io.ts';
import { addResults } from './result-commands.ts';

export function addJob(program: Command, io: Io): void {
  const job = program.command('job').description('Pay a network to train a model. Needs no cluster.');
  withExamples(job, [
    ['murmur job submit digits.yaml --budget 100 --chain market.json --wallet buyer.json', 'publish a job'],
    ['murmur job status 1 --chain market.json', 'see how far it is'],
  ]);
  addOrders(job, io);
  addResults(job, io);
}

function addOrders(_job: Command, _io: Io): void {}
