/** The file that `murmur worker enlist` writes. It never changes after the deposit: the host is read from the offer on the chain. Pure. */
import { z } from 'zod';
import { jsonIfValid } from '../lib/codec/index.ts';
import {
  type Address,
  addressSchema,
  type Deployment,
  type Hex,
  hashSchema,
  workerKey,
} from '../market/chain/index.ts';
import { parseIdentity, parseWithIdentity } from '../network/membership/index.ts';
import { payAmount } from '../network/overlay/index.ts';
import { WorkerError } from './errors.ts';
import { jsonWithAmounts } from './ledger.ts';

const VERSION = 'murmuration.dev/worker-enlistment/v1';
const KIND = 'WorkerEnlistment';

/** Whoever has it can get the deposit burned, but cannot take deposit or pay. */
export interface WorkFile extends Deployment {
  /** The address of Workers. */
  readonly contract: Address;
  /** `modelDigest` of the Model's uid. */
  readonly model: Hex;
  /** The price that the lender has agreed to. */
  readonly price: bigint;
  /** The address of the wallet. */
  readonly owner: Address;
  /** Private key of the worker, in libp2p protobuf form. */
  readonly identity: Uint8Array;
}

const fields = z.object({
  chainId: z.int().positive(),
  contracts: z.record(z.enum(['stakes', 'jobs', 'storage', 'governance']), addressSchema),
  contract: addressSchema,
  model: hashSchema,
  price: payAmount,
  owner: addressSchema,
  identity: z.base64().transform((text) => new Uint8Array(Buffer.from(text, 'base64'))),
});

/** The key of its deposit. */
export const keyOfWork = ({ identity, owner }: WorkFile): Address => workerKey(parseIdentity(identity).peerId, owner);

export const workFileText = ({ identity, ...plain }: WorkFile): string =>
  jsonWithAmounts({ apiVersion: VERSION, kind: KIND, ...plain, identity: Buffer.from(identity).toString('base64') });

/** Undefined if the text is something else. @throws WorkerError, which contains no part of the text */
export function parseWorkFile(text: string): WorkFile | undefined {
  const json = jsonIfValid(text.trim(), z.looseObject({ kind: z.literal(KIND) }));
  if (json === undefined) return undefined;
  if (json.apiVersion !== VERSION)
    throw new WorkerError('This work file is of another release.', 'Install the release that the fleet runs.');
  return parseWithIdentity(fields, json, damaged);
}

const damaged = (field: string): Error =>
  new WorkerError(
    `The work file is damaged: "${field}" is not valid.`,
    'Restore it, or get the deposit back without it: murmur worker leave --chain FILE --wallet FILE',
  );
