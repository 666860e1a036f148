/** Flags that the commands for a chain share. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { readCount, readDuration, readNames, withCluster, withOutput } from '../flags.ts';

export const RPC_HELP = 'address of a JSON-RPC endpoint of the chain (default: $MURMURATION_RPC';

/** Parses an Ethereum address, in any case, to lower case. */
export function readAddress(text: string): `0x${string}` {
  if (!/^0x[0-9a-f]{40}$/i.test(text)) throw new InvalidArgumentError('Write 0x and 40 hex digits.');
  return `0x${text.slice(2).toLowerCase()}`;
}

/** Text that begins like an address must be one. Any other names a file. */
export const readAddressOrFile = (text: string): string =>
  /^(0x[^./]*|[0-9a-f]{40,}|)$/i.test(text) ? readAddress(text) : text;

/** Adds what selects a deployment: --chain and --rpc, or the Network in a cluster. Also adds -o json. */
export const withChainFlags = (command: Command): Command =>
  withOutput(
    withCluster(
      command
        .option('--chain <file>', 'file of `murmur chain deploy` (default: the chain of the Network in the cluster)')
        .option('--rpc <url>', `${RPC_HELP}, else that of the Network)`)
        .option('--network <name>', 'name of the Network (default: the only one with a chain)'),
    ),
  );

/** Adds the account that sends, its password, --yes and --timeout. */
export const withWalletFlags = (command: Command): Command =>
  command
    .option('--wallet <keystore>', 'encrypted key file of the account that sends, as geth and Foundry write it')
    .addOption(new Option('--wallet-secret <name>', 'Secret in the cluster with that key').conflicts('wallet'))
    .option('--password-file <file>', 'file whose first line is the password; - for standard input (default: ask)')
    .option('-y, --yes', 'send without asking')
    .addOption(
      new Option('--timeout <duration>', 'how long to wait for a transaction')
        .argParser(readDuration)
        .default(600_000, '10m'),
    );

/** Adds the policy that says which jobs are accepted. */
export const withPolicyFlags = (command: Command): Command =>
  command
    .option('--min-price <tokens>', 'accept jobs that pay at least this for a million steps; `none` accepts no jobs')
    .option('--min-gain-price <tokens>', 'also accept jobs with `pay: gain`, from this price')
    .option('--min-pay <tokens>', 'the least that a job must offer for a period; all owners need release 0.4.0')
    .option('--max-weights <count>', 'the largest model of a job (default: 1000000)', readCount)
    .option('--max-jobs <count>', 'jobs at the same time (default: 2)', readCount)
    .option('--hosts <names>', 'hosts that data and base models of jobs may come from (default: none)', readNames)
    .option('--min-storage-pay <tokens>', 'also keep results, for at least this pay in each period');

/** Adds the amounts that the rules name. @param otherwise what applies without the flag */
export const withBondFlags = (command: Command, otherwise: readonly [bonds: string, fee: string]): Command =>
  command
    .option('--job-bond <tokens>', `what a validator posts to take a job (default: ${otherwise[0]})`)
    .option('--holding-bond <tokens>', `what it posts to keep a result (default: ${otherwise[0]})`)
    .option('--challenge-fee <tokens>', `what a challenge of a holder costs (default: ${otherwise[1]})`);

/** A parser of percent, such as `2.5` or `2.5%`, to basis points. The limits are in percent. */
export const readPercent =
  (min: number, max: number) =>
  (text: string): number => {
    const value = Number(/^(\d{1,3}(?:\.\d{1,2})?) ?%?$/.exec(text)?.[1]);
    if (value >= min && value <= max) return Math.round(100 * value);
    throw new InvalidArgumentError(`Write percent from ${min} to ${max}, with at most two decimal places.`);
  };
