/** A signed result of a worker, with all that is needed to replay it. */
import { z } from 'zod';
import { bytesUpTo, decodeChecked } from '../../../lib/codec/index.ts';
import { type Address, workerKey, ZERO_ADDRESS } from '../../../market/chain/index.ts';
import {
  MAX_BATCHES_BYTES,
  MAX_SETUP_BYTES,
  maxStartBytesOf,
  type TaskSetup,
  type WorkerTask,
} from '../../../ml/learning/index.ts';
import {
  type CharterWorker,
  chainAddressText,
  cidText,
  count,
  identitySignature,
  peerIdText,
  uidText,
} from '../../../network/membership/index.ts';
import {
  MAX_WORK_BYTES,
  type SetupParts,
  type SignedResult,
  setupDigest,
  verifyWork,
  workDigest,
} from '../../../network/overlay/index.ts';

const ENVELOPE_BYTES = 2048;

const evidenceSchema = z.strictObject({
  v: z.literal(1),
  model: uidText,
  worker: peerIdText,
  /** The wallet of its deposit. The zero address for an invited worker. */
  owner: chainAddressText,
  host: peerIdText,
  id: count,
  setup: z.strictObject({
    bytes: bytesUpTo(MAX_SETUP_BYTES),
    base: z.strictObject({ cid: cidText }).exactOptional(),
    release: z.string().max(64).exactOptional(),
  }),
  start: bytesUpTo(MAX_WORK_BYTES),
  batches: bytesUpTo(MAX_BATCHES_BYTES),
  result: bytesUpTo(MAX_WORK_BYTES),
  signature: identitySignature,
});

export type WorkEvidence = Readonly<z.output<typeof evidenceSchema>>;

/** A result as its host has got it. */
export interface ReceivedResult {
  /** The uid. */
  readonly model: string;
  readonly worker: CharterWorker | undefined;
  readonly setup: SetupParts;
  readonly task: WorkerTask;
  readonly result: SignedResult;
}

/** Undefined if the worker is not in the charter. */
export function evidenceOf(
  host: string,
  { model, worker, setup, task, result }: ReceivedResult,
): WorkEvidence | undefined {
  if (worker === undefined) return undefined;
  const { bytes, base, release } = setup;
  return {
    ...{ v: 1, model, worker: worker.peerId, owner: worker.deposit?.owner ?? ZERO_ADDRESS, host, id: result.id },
    setup: { bytes, ...(base && { base: { cid: base.cid } }), ...(release !== undefined && { release }) },
    ...{ start: task.start, batches: task.batches, result: result.bytes, signature: result.signature },
  };
}

/** @throws MalformedError */
export const decodeWorkEvidence = (bytes: Uint8Array): WorkEvidence =>
  decodeChecked(bytes, evidenceSchema, { what: 'evidence against a worker', maxBytes: 2 * MAX_WORK_BYTES });

/** It follows from the signer, so evidence cannot be turned against the deposit of another peer. */
export const accusedKey = ({ worker, owner }: WorkEvidence): Address => workerKey(worker, owner);

export function isSignedByWorker(evidence: WorkEvidence): boolean {
  const { host, id, setup, start, batches, result, signature, worker } = evidence;
  const digests = { start: workDigest(start), batches: workDigest(batches), result: workDigest(result) };
  return verifyWork({ host, id, setup: setupDigest(setup), ...digests }, signature, worker);
}

/** The size of the largest evidence about a model. A result has two bytes for each weight. */
export const maxEvidenceBytes = ({ resultBytes }: TaskSetup): number =>
  ENVELOPE_BYTES + MAX_SETUP_BYTES + MAX_BATCHES_BYTES + maxStartBytesOf(resultBytes / 2) + resultBytes;
