// Tries what a market needs of a chain and its endpoint. docs/market/providers.md has the sources.
import { z } from 'zod';
import { ChainError } from './errors.ts';
import { ZERO_ADDRESS } from './keys.ts';
import type { Reader } from './read/reader.ts';
import * as record from './read/records.ts';
import type { Setup } from './read/setup.ts';
import { type Block, blockAt, bytes, findBlock, hexNumber, logsIn, quantity } from './rpc/blocks.ts';
import { ifRefused, Refusal, type Rpc } from './rpc/endpoint.ts';

/** Code that returns `block.number`: NUMBER, PUSH1 0, MSTORE, PUSH1 32, PUSH1 0, RETURN. */
const NUMBER = '4360005260206000f3';
/** Code without effect, of the instructions that the contracts need of Cancun: TLOAD and MCOPY, with PUSH0 for their arguments. */
const CANCUN = '5f5c5f5f5e';
/** The time between so few blocks says nothing about finality, since a chain may have been idle or stopped. */
const FEW_BLOCKS = 8;
/** With more, one token does not fit into 256 bits. */
const MAX_DECIMALS = 77;

const unsupported = (message: string): ChainError => new ChainError('Unsupported', message);

async function probeMachine({ ask }: Rpc, { number }: Block): Promise<void> {
  const run = (code: string) => ask('eth_call', [{ data: `0x${code}` }, hexNumber(number)], bytes);
  const seen = await run(NUMBER).catch(ifRefused('0x'));
  // An endpoint need not run code without an address. `probeLogs` still finds other block numbers.
  if (seen === '0x') return;
  // A call may run as part of the next block.
  if (![number, number + 1].includes(Number(seen)))
    throw unsupported(
      `contracts on this chain see the number ${Number(seen)} in block ${number}, so the logs of jobs cannot be found; use another chain`,
    );
  await run(CANCUN).catch((error: unknown) => {
    if (!(error instanceof Refusal)) throw error;
    throw unsupported(`this chain does not run the instructions of Cancun (${error.text}); use another chain`);
  });
}

async function probeFees({ ask }: Rpc, { number }: Block): Promise<void> {
  const schema = z.object({ baseFeePerGas: quantity.nullish() });
  if ((await ask('eth_getBlockByNumber', [hexNumber(number), false], schema)).baseFeePerGas == null)
    throw unsupported('this chain lacks the transactions of EIP-1559; use another chain');
}

async function probeFinality(rpc: Rpc, latest: Block, periodSeconds: number): Promise<void> {
  const { host } = rpc.endpoint;
  const final = await findBlock(rpc, 'finalized').catch(ifRefused(null));
  if (final === null) throw unsupported(`${host} names no finalized block; use another endpoint or chain`);
  const [blocks, seconds] = [latest.number - final.number, latest.time - final.time];
  await rpc.ask('eth_getBalance', [ZERO_ADDRESS, hexNumber(final.number)], quantity).catch((error: unknown) => {
    if (!(error instanceof Refusal)) throw error;
    throw unsupported(
      `${host} lacks the state of the finalized block, which is ${blocks} blocks old (${error.text}); if that lasts, use an archive node`,
    );
  });
  if (blocks > FEW_BLOCKS && seconds > periodSeconds / 2)
    throw unsupported(
      `blocks are final only after ${seconds} s, which is too late to answer challenges in periods of ${periodSeconds} s; ` +
        `if that lasts, deploy with a period of more than ${2 * seconds} s`,
    );
}

/** @throws ChainError, with the reason `Unsupported` if a market with such periods and such a token cannot work */
export async function probeChain(
  rpc: Rpc,
  { periodSeconds, token }: Pick<Setup, 'periodSeconds' | 'token'>,
): Promise<void> {
  if (token.decimals > MAX_DECIMALS)
    throw unsupported(`the token has ${token.decimals} decimals; use one with at most ${MAX_DECIMALS}`);
  const latest = await blockAt(rpc, 'latest');
  await probeMachine(rpc, latest);
  await Promise.all([probeFees(rpc, latest), probeFinality(rpc, latest, periodSeconds)]);
}

/** The creation of Stakes wrote logs, which are older than all that are needed. */
export async function hasOldLogs(reader: Reader): Promise<boolean> {
  const block = await reader.read('stakes', 'deployedIn', [], record.number);
  const filter = { address: [reader.addresses.stakes], topics: [] };
  return (await logsIn(reader.rpc, filter, block).catch(ifRefused([]))).length > 0;
}

/** @throws ChainError */
export async function probeLogs(reader: Reader): Promise<void> {
  if (await hasOldLogs(reader)) return;
  throw unsupported(
    `${reader.rpc.endpoint.host} lacks the first logs of the deployment; use an endpoint that keeps old logs`,
  );
}
