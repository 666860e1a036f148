/** Computes signed answers again, on this machine. */
import { isUtf8 } from 'node:buffer';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { modelUid } from '../../api/index.ts';
import { silent, systemClock } from '../../lib/base/index.ts';
import { BadInputError, ModelError } from '../../ml/data/index.ts';
import { BaseUnusableError } from '../../ml/inference/index.ts';
import { Repeater } from '../../ml/serving/index.ts';
import {
  bodyDigest,
  type ForgedAnswer,
  READING_ARITHMETIC,
  type Receipt,
  repetitionOf,
  verifyReceipt,
} from '../../network/audit/index.ts';
import { withConnection } from '../cluster/connection.ts';
import type { ClusterOptions } from '../cluster/find-kubeconfig.ts';
import { listFleets } from '../cluster/list.ts';
import { failed } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { printable } from '../pod/exchange.ts';
import { choose } from '../pull/pull-version.ts';
import { fetchWeights, pulledWeights, type ReceiptWeights } from './receipt-weights.ts';

/** A receipt and the body of its request. */
export type SignedRequest = Pick<ForgedAnswer, 'receipt' | 'input'>;

/** Where the version comes from. */
export interface VersionSource extends ClusterOptions {
  /** Folders of `murmur pull`: the version, and the base of a pretrained model. Without any, they are fetched from the cluster. */
  readonly pulled?: readonly string[] | undefined;
  /** Peer id of the authority, as for `murmur pull`. */
  readonly authority?: string | undefined;
}

/**
 * `proven` if the version gives another answer than the one that was signed, `refuted` if it gives the same.
 * @throws CommandError if the signature is wrong, or the answer cannot be computed here
 */
export async function verifyForgedAnswer(
  signed: SignedRequest,
  source: VersionSource,
  io: ClientIo,
): Promise<'proven' | 'refuted'> {
  const { receipt } = signed.receipt;
  if (!verifyReceipt(signed.receipt, { input: signed.input }))
    throw failed('The file proves nothing: the validator has not signed this receipt for this request.');
  checkArithmetic(receipt);
  const { pulled = [] } = source;
  const weights =
    pulled.length > 0 ? await pulledWeights(receipt.version, pulled, io) : await fromCluster(receipt, source, io);
  return (await firstForged([signed], weights, io.signal)) === undefined ? 'refuted' : 'proven';
}

/**
 * The first of these answers that the weights do not give. All have the same version and verb, and valid signatures.
 * @throws CommandError
 */
export async function firstForged<T extends SignedRequest>(
  all: readonly T[],
  { trained, base }: ReceiptWeights,
  signal: AbortSignal,
): Promise<T | undefined> {
  const asked = all[0]?.receipt.receipt;
  if (asked === undefined) return undefined;
  const { model = asked.model, network = asked.network } = trained?.manifest ?? {};
  // A version from before its network named a chain is served under the name of the deployment.
  const isRenamed = network.includes('/') && !asked.network.includes('/');
  if (model !== asked.model || (network !== asked.network && !isRenamed))
    throw cannotRepeat('Its version belongs to another model.');
  await using opened = new AsyncDisposableStack();
  const cache = await mkdtemp(join(tmpdir(), 'murmur-receipt-'));
  opened.defer(() => rm(cache, { recursive: true, force: true }));
  const repeater = opened.use(new Repeater(asked, { clock: systemClock, log: silent }));
  const load = async (): Promise<void> =>
    repeater.load({
      trained: trained && { manifest: trained.manifest, tensors: await trained.tensors() },
      base: base && { ...base, cache },
    });
  const outputFor = async ({ input, receipt: { receipt } }: T): Promise<string> => {
    if (!isUtf8(input)) throw cannotRepeat('Its request is not UTF-8.');
    return bodyDigest(await repeater.answer(Buffer.from(input).toString(), signal, repetitionOf(receipt)));
  };
  try {
    await load();
    for (const signed of all) {
      const output = await outputFor(signed);
      if (output === signed.receipt.receipt.output) continue;
      // With weights that are loaded anew, so that a fault of this machine accuses nobody.
      await load();
      if ((await outputFor(signed)) === output) return signed;
      throw failed('This machine has computed two different answers to one request.', 'Try again, or use another one.');
    }
    return undefined;
  } catch (error) {
    const isRefusal = [BadInputError, ModelError, BaseUnusableError].some((kind) => error instanceof kind);
    throw isRefusal && error instanceof Error ? cannotRepeat(printable(error.message)) : error;
  }
}

/** @throws CommandError */
export function checkArithmetic({ arithmetic }: Receipt): void {
  if (repetitionOf({ arithmetic }) !== undefined) return;
  throw failed(
    `The answer was computed with version ${arithmetic} of the exact arithmetic, and this program has version ${READING_ARITHMETIC}.`,
    'Use the release of murmur that the validators run.',
  );
}

const cannotRepeat = (why: string) =>
  failed(`The signed answer cannot be computed again, so it is neither right nor forged. ${why}`);

function fromCluster({ model: uid, version }: Receipt, source: VersionSource, io: ClientIo): Promise<ReceiptWeights> {
  return withConnection(source, io, async (connection) => {
    const { models } = await listFleets(connection.client, connection.namespace, io.signal);
    const model = models.find((one) => modelUid(one) === uid)?.metadata.name;
    if (model === undefined) {
      throw failed(
        `Namespace ${connection.namespace} has no Model with the uid ${uid}, which the receipt names.`,
        `Choose another --namespace, or name a pulled folder with version ${version}.`,
      );
    }
    const from = await choose({ model, authority: source.authority }, connection, io.signal);
    return fetchWeights(version, from, connection, io);
  });
}
