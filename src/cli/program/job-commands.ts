/** `murmur job`: the commands of buyers, who pay a network to train a model. */
import { type Command, Option } from 'commander';
import { readCount, readDuration, withExamples } from '../flags.ts';
import type { Io } from '../io.ts';
import { readAddress, withChainFlags, withWalletFlags } from './chain-flags.ts';
import { addResults } from './result-commands.ts';

export function addJob(program: Command, io: Io): void {
  const job = program.command('job').description('Pay a network to train a model. Needs no cluster.');
  withExamples(job, [
    ['murmur job submit digits.yaml --budget 100 --chain market.json --wallet buyer.json', 'publish a job'],
    ['murmur job status 1 --chain market.json', 'see how far it is'],
  ]);
  addSubmit(job, io);
  addOrders(job, io);
  addResults(job, io);
}

function addSubmit(job: Command, io: Io): void {
  const submit = job
    .command('submit')
    .description('Publish a Model as a job, and pay its budget. The same command never pays twice.')
    .argument('<file>', 'manifest with one Model')
    .requiredOption('--budget <tokens>', 'the most that validators get. The fee comes on top')
    .option('--periods <count>', 'duration, including the current period', readCount, 7)
    .addOption(
      new Option('--pay <basis>', 'audits: for audited steps; gain: for millionths by which the validation loss falls')
        .choices(['audits', 'gain'])
        .default('audits'),
    )
    .option('--work <count>', 'wanted in each period (default: what the budget buys at the given price)', readCount)
    .option('--price <tokens>', 'first price for a million units of work (default: half of the highest)')
    .option('--max-price <tokens>', 'highest price (default: --price, else that at which the budget just lasts)')
    .option('--run <number>', 'another number submits the same job once more', readCount, 1)
    .option('--identity <file>', 'key that may fetch the result (default: ~/.config/murmuration/user.key)');
  withExamples(withChainFlags(withWalletFlags(submit)), [
    ['murmur job submit digits.yaml --budget 100 --chain market.json --wallet buyer.json', 'for 7 periods'],
    ['murmur job submit digits.yaml --budget 100 --price 5 --max-price 20 --wallet buyer.json', 'with your prices'],
  ]).action(async (file, flags) => (await import('../commands/job/submit.ts')).jobSubmit(file, flags, io));
}

function addOrders(job: Command, io: Io): void {
  const list = job
    .command('list')
    .description('List the open jobs, and the newest that are closed.')
    .option('--buyer <address>', 'only those of this account', readAddress);
  withExamples(withChainFlags(list), [
    ['murmur job list --chain market.json', 'of all buyers'],
    ['murmur job list --chain market.json --buyer 0x…', 'of one'],
  ]).action(async (flags) => (await import('../commands/job/status.ts')).jobList(flags, io));

  const status = job
    .command('status')
    .description('Show the price, the pay and the result of a job.')
    .argument('<job>', 'its id', readCount)
    .option('--wait', 'wait until its end is final. Exit code 1: it has no result')
    .addOption(
      new Option('--timeout <duration>', 'wait no longer than this').argParser(readDuration).implies({ wait: true }),
    );
  withExamples(withChainFlags(status), [
    ['murmur job status 1 --chain market.json', 'as it is now'],
    ['murmur job status 1 --chain market.json --wait', 'when it has ended'],
  ]).action(async (id, flags) => (await import('../commands/job/status.ts')).jobStatus(id, flags, io));

  const cancel = job
    .command('cancel')
    .description('End a job with the current period. After its end: close it, and get the rest of the budget back.')
    .argument('<job>', 'its id', readCount);
  withExamples(withChainFlags(withWalletFlags(cancel)), [
    ['murmur job cancel 1 --chain market.json --wallet buyer.json', 'says when the rest is due'],
    ['murmur job cancel 1 --chain market.json --wallet buyer.json --yes', 'without asking'],
  ]).action(async (id, flags) => (await import('../commands/job/cancel.ts')).jobCancel(id, flags, io));
}
