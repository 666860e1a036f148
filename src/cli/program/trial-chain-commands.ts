/** `murmur chain start | fund | stop`: a chain on this machine, for trying things out. */
import { type Command, InvalidArgumentError } from 'commander';
import { readCount, withCluster, withExamples, withOutput } from '../flags.ts';
import type { Io } from '../io.ts';

const withName = (command: Command): Command =>
  command.option('--name <name>', 'name of the trial chain, and of its cluster if it has one', 'murmuration');

function readPort(text: string): number {
  if (readCount(text) > 65_535) throw new InvalidArgumentError('Write a port from 1 to 65535.');
  return Number(text);
}

export function addTrialChain(chain: Command, io: Io): void {
  const start = withName(chain.command('start'))
    .description('Start a trial chain with a test token: Anvil on this machine, or as a pod if the cluster is kind.')
    .option('--port <port>', 'port on 127.0.0.1 (default: the same as before, else 8545, else a free one)', readPort);
  withExamples(withOutput(start), [
    ['murmur chain start', 'start it, or show the addresses of the one that runs'],
    ['murmur chain start --name second --port 8546', 'start another one'],
  ]).action(async (flags) => (await import('../commands/chain/start.ts')).chainStart(flags, io));

  const fund = withName(chain.command('fund'))
    .description('Give gas and test tokens on a trial chain.')
    .argument('[accounts...]', 'addresses, or keystores')
    .option('--gas-account', 'also the gas account of the Network')
    .option('--network <name>', 'name of that Network (default: the only one with a chain)')
    .option('--amount <tokens>', 'tokens for each account', '1000');
  withExamples(withOutput(withCluster(fund)), [
    ['murmur chain fund owner.json', 'to the account of a keystore'],
    ['murmur chain fund 0x… --amount 50', 'to an address'],
  ]).action(async (accounts, flags) => (await import('../commands/chain/fund.ts')).chainFund(accounts, flags, io));

  const stop = withName(chain.command('stop')).description('Stop a trial chain, and delete all its blocks.');
  withExamples(stop, [
    ['murmur chain stop', 'delete the chain, and keep the cluster'],
    ['murmur chain stop --name second', 'delete another one'],
  ]).action(async (flags) => (await import('../commands/chain/start.ts')).chainStop(flags, io));
}
