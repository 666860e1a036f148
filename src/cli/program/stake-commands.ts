/** `murmur stake`: the deposits of validators. */
import type { Command } from 'commander';
import { withExamples } from '../flags.ts';
import type { Io } from '../io.ts';
import { withChainFlags, withWalletFlags } from './chain-flags.ts';

export function addStake(program: Command, io: Io): void {
  const stake = program.command('stake').description('Deposit tokens for validators, and get them back.');
  withExamples(stake, [
    ['murmur stake deposit --amount 100 --wallet owner.json', 'for each validator'],
    ['murmur stake status', 'all deposits'],
  ]);

  const deposit = stake
    .command('deposit')
    .description('Make the deposits of validators. A key gets one deposit, ever.')
    .argument('[validators...]', 'names of ValidatorNodes (default: all, or in a joint network your seats)')
    .option('--amount <tokens>', 'for each validator (default: the agreed deposit, if the deployment has one)');
  withExamples(withChainFlags(withWalletFlags(deposit)), [
    ['murmur stake deposit --amount 100 --wallet owner.json', 'for all that have none'],
    ['murmur stake deposit flock-0 --amount 12.5 --wallet owner.json', 'for one'],
  ]).action(async (names, flags) => (await import('../commands/stake/deposit.ts')).stakeDeposit(names, flags, io));

  const status = stake.command('status').description('Show all deposits with their weights, and what is owed.');
  withExamples(withChainFlags(status), [
    ['murmur stake status', 'with the names of your validators'],
    ['murmur stake status --chain market.json', 'needs no cluster'],
  ]).action(async (flags) => (await import('../commands/stake/status.ts')).stakeStatus(flags, io));

  const withdraw = stake
    .command('withdraw')
    .description('Give notice for the named deposits. Pay out those whose notice is over, all pay, and free bonds.')
    .argument('[validators...]', 'names of ValidatorNodes, or addresses of stake keys (default: give no notice)')
    .option('--all', 'give notice for all deposits of the wallet');
  withExamples(withChainFlags(withWalletFlags(withdraw)), [
    ['murmur stake withdraw flock-0 --wallet owner.json', 'give notice'],
    ['murmur stake withdraw --wallet owner.json', 'get what is due'],
  ]).action(async (names, flags) => (await import('../commands/stake/withdraw.ts')).stakeWithdraw(names, flags, io));
}
