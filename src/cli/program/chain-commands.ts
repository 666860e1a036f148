/** `murmur chain`: deploys the contracts, and connects a network to them. */
import type { Command } from 'commander';
import { withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import { addTrialChain } from './trial-chain-commands.ts';

export function addChain(program: Command, io: Io): void {
  const chain = program
    .command('chain')
    .description('Deploy the contracts for deposits and jobs, and connect to them.');
  withExamples(chain, [
    ['murmur chain wallet owner.json', 'create an account'],
    ['murmur chain deploy --token 0x… --wallet owner.json --out market.json', 'deploy the contracts'],
    ['murmur chain connect market.json --withdrawal-address 0x…', 'have the operator use them'],
  ]);
  addWallet(chain, io);
  addTrialChain(chain, io);
}

function addWallet(chain: Command, io: Io): void {
  const wallet = chain
    .command('wallet')
    .description('Create an account in an encrypted key file, and print its address.')
    .argument('<file>', 'file to create (mode 0600, never overwritten)')
    .option('--password-file <file>', 'file whose first line is the password; - for standard input (default: ask)');
  withExamples(withOutput(wallet), [
    ['murmur chain wallet owner.json', 'asks for a password'],
    ['murmur chain wallet owner.json --password-file password.txt', 'without a terminal'],
  ]).action(async (file, flags) => (await import('../commands/chain/wallet.ts')).chainWallet(file, flags, io));
}
