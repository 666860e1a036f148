/** `murmur worker enlist` and `leave`: the commands of a paid lender, which need a wallet and no cluster. */
import { type Command, Option } from 'commander';
import { withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { RPC_HELP, readAddress, withWalletFlags } from './chain-flags.ts';

const withSending = (command: Command): Command =>
  withOutput(withCluster(withWalletFlags(command.option('--rpc <url>', `${RPC_HELP})`))));

export function addWorkerDeposits(worker: Command, io: Io): void {
  const enlist = worker
    .command('enlist')
    .description('Make a deposit, to lend a computer for pay and without an invitation.')
    .argument('[model]', 'name or uid of the Model (default: the only one that offers work)')
    .requiredOption('--chain <file>', 'file of the market, from its owner')
    .requiredOption('--out <file>', 'work file to create (mode 0600); an interrupted run goes on with it')
    .option('--deposit <tokens>', 'what to deposit (default: the least, 100 times the price)');
  withExamples(withSending(enlist), [
    ['murmur worker enlist --chain market.json --wallet me.json --out work.json', 'shows the terms, and asks'],
    ['murmur worker enlist digits --chain market.json --wallet me.json --out work.json', 'one of several'],
  ]).action(async (model, flags) =>
    (await import('../commands/worker/chain/enlist.ts')).workerEnlist({ ...flags, model }, io),
  );
  const leave = worker
    .command('leave')
    .description('Give notice for an enlisted worker. Run it again after the notice, to withdraw the deposit.')
    .argument('[file]', 'the work file of murmur worker enlist')
    .option('--chain <file>', "without a work file: that of the market, to find the wallet's deposits")
    .option('--name <name>', 'with --chain: give notice for this worker')
    .addOption(new Option('--all', 'with --chain: give notice for all workers of the wallet').conflicts('name'))
    .option('--to <address>', 'where withdrawn deposits go (default: the wallet)', readAddress);
  withExamples(withSending(leave), [
    ['murmur worker leave work.json --wallet me.json', 'give notice, or withdraw'],
    ['murmur worker leave --chain market.json --wallet me.json', 'if the work file is lost'],
  ]).action(async (file, flags) =>
    (await import('../commands/worker/chain/leave.ts')).workerLeave({ ...flags, file }, io),
  );
}
