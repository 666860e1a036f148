/** `murmur chain`: deploys the contracts, and connects a network to them. */
import { type Command, Option } from 'commander';
import { readDuration, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';
import {
  RPC_HELP,
  readAddressOrFile,
  readPercent,
  withBondFlags,
  withPolicyFlags,
  withWalletFlags,
} from './chain-flags.ts';
import { withTimeout } from './network-commands.ts';
import { withSeatFlags } from './seat-flags.ts';
import { addTrialChain } from './trial-chain-commands.ts';

const NETWORK_HELP = 'network of your validators, as in their spec.network (default: the only one)';

export function addChain(program: Command, io: Io): void {
  const chain = program
    .command('chain')
    .description('Deploy the contracts for deposits and jobs, and connect to them.');
  withExamples(chain, [
    ['murmur chain wallet owner.json', 'create an account'],
    ['murmur chain deploy --token 0x… --wallet owner.json --out market.json', 'deploy the contracts'],
    ['murmur chain connect market.json --withdrawal-address owner.json', 'have the operator use them'],
  ]);
  addWallet(chain, io);
  addTrialChain(chain, io);
  addDeploy(chain, io);
  addDeployWorkers(chain, io);
  addConnect(chain, io);
}

function addDeploy(chain: Command, io: Io): void {
  const deploy = chain
    .command('deploy')
    .description('Deploy the contracts for a network, with its validators or seats as founders.')
    .option(
      '--token <address>',
      'the ERC-20 token of all deposits and pay, or the file of a deployment that has it (default: that of the trial chain)',
      readAddressOrFile,
    )
    .requiredOption('--out <file>', 'file to create, for `connect`, other owners and buyers')
    .option('--rpc <url>', `${RPC_HELP})`)
    .option('--network <name>', NETWORK_HELP)
    .addOption(
      new Option('--period <duration>', 'time between statements').argParser(readDuration).default(86_400_000, '24h'),
    )
    .option('--keep-name', 'with one owner: succeed the present deployment, so that Models keep their versions')
    .addOption(
      new Option(
        '--deposit <tokens>',
        'fixes deposits: this for the lightest founder, the others by weight (default in a joint network: 100)',
      ).conflicts('unit'),
    )
    .option('--unit <tokens>', 'deposit that has a weight of 1 (default with one owner: 1)')
    .option('--fee <percent>', 'fee on the pay of jobs, which governance can spend; up to 10', readPercent(0, 10), 0);
  withBondFlags(deploy, ['1 % of --deposit, or one unit', '0.1 % of --deposit, or 0.1 units']);
  withExamples(withOutput(withCluster(withWalletFlags(deploy))), [
    ['murmur chain deploy --token 0x… --wallet owner.json --out market.json', 'with periods of a day'],
    ['murmur chain deploy --token 0x… --wallet owner.json --out market.json --fee 1', 'with a fee of 1 %'],
  ]).action(async (flags) => (await import('../commands/chain/deploy.ts')).chainDeploy(flags, io));
}

function addDeployWorkers(chain: Command, io: Io): void {
  const deploy = chain
    .command('deploy-workers')
    .description('Add the contract for enlisted workers to a deployment of release 0.3.0, and to its file.')
    .argument('<file>', 'file of `murmur chain deploy`')
    .option('--rpc <url>', `${RPC_HELP})`);
  withExamples(withOutput(withCluster(withWalletFlags(deploy))), [
    ['murmur chain deploy-workers market.json --wallet owner.json', 'the other contracts stay as they are'],
    ['murmur chain deploy-workers market.json --wallet owner.json --yes', 'without asking'],
  ]).action(async (file, flags) =>
    (await import('../commands/chain/deploy-workers.ts')).chainDeployWorkers(file, flags, io),
  );
}

function addConnect(chain: Command, io: Io): void {
  const connect = chain
    .command('connect')
    .description('Check a deployment, and write it into the Network. What the flags do not name stays as it is.')
    .argument('<file>', 'file of `murmur chain deploy`')
    .option('--rpc <url>', `${RPC_HELP})`)
    .option('--operator-rpc <url>', 'the endpoint as the operator reaches it (default: --rpc, else as it is)')
    .option('--network <name>', NETWORK_HELP)
    .option(
      '--withdrawal-address <address>',
      'the wallet that makes the deposits, and gets the pay: its address, or its keystore',
      readAddressOrFile,
    )
    .addOption(
      new Option('--slashing <mode>', 'what the operator does with a double vote (default: Report)').choices([
        'Report',
        'Submit',
      ]),
    )
    .option('--max-bond <tokens>', 'largest bond that the gas account posts; none restores the default')
    .option('--gas-secret <name>', 'Secret with the gas account, created if missing (default: <network>-gas)')
    .option('-y, --yes', 'connect without asking');
  withSeatFlags(withPolicyFlags(connect), 'buyers fetch results from');
  withExamples(withOutput(withCluster(withTimeout(connect))), [
    ['murmur chain connect market.json --withdrawal-address owner.json', 'deposits, and no jobs'],
    ['murmur chain connect market.json --min-price 5 --expose LoadBalancer', 'with one owner: also accept jobs'],
  ]).action(async (file, flags) => (await import('../commands/chain/connect.ts')).chainConnect(file, flags, io));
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
