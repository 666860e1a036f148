/** Sends an upload to a network, through a port forward to one of its validators. The others fetch it from that one. */
import { isServer, PORTS } from '../../api/index.ts';
import { backoffMs } from '../../lib/base/index.ts';
import { runningIn } from '../cluster/choose.ts';
import type { Connection } from '../cluster/connection.ts';
import { listedKinds } from '../cluster/list.ts';
import { CommandError, failed, reasonOf, timedOut, withSource } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import type { PackedUpload } from './pack.ts';
import { transfer, UploadRefusedError } from './transfer.ts';

/** How long an upload may get no further. A new fleet has to pull its image first. */
const MAX_STALL_MS = 3 * 60_000;
const RETRY_MS = 100;
const MAX_RETRY_MS = 1000;
const PARALLEL_CHUNKS = 4;

export interface SendOptions {
  readonly connection: Pick<Connection, 'client' | 'tunnels' | 'namespace' | 'where'>;
  readonly network: string;
  /** For own data: the only ValidatorNode that may get them. */
  readonly node?: string | undefined;
  /** With the bytes that the validator has, also from earlier attempts. */
  readonly onProgress?: ((bytes: number, of: number) => void) | undefined;
}

/**
 * Resolves when one validator has all chunks on its disk. Validators accept them once a Model names their CID, so write that first.
 * @throws CommandError
 */
export async function sendUpload(
  packed: PackedUpload,
  options: SendOptions,
  { now, wait, signal }: Pick<ClientIo, 'now' | 'wait' | 'signal'>,
): Promise<{ readonly sentBytes: number }> {
  const { tunnels } = options.connection;
  const { file } = packed.source;
  let sentBytes = 0;
  let best = { left: Number.POSITIVE_INFINITY, at: now() };
  const onSent = (bytes: number, left: number): void => {
    sentBytes += bytes;
    if (left < best.left) best = { left, at: now() };
    options.onProgress?.(packed.bytes - left, packed.bytes);
  };
  for (let round = 0; ; round++) {
    const failures = new Map<string, unknown>();
    for (const pod of await podsOf(options, signal)) {
      const origin = `http://127.0.0.1:${await tunnels.to(pod, PORTS.blocks)}`;
      // A transfer that began and failed may be on a line that is too slow for several chunks within their deadline.
      const parallel = Number.isFinite(best.left) ? 1 : PARALLEL_CHUNKS;
      try {
        await transfer(packed, { origin, parallel, onSent, signal });
        return { sentBytes };
      } catch (error) {
        signal.throwIfAborted();
        const failure = error instanceof CommandError ? error : (tunnels.refusal(pod) ?? error);
        throwIfFinal(file, pod, failure);
        failures.set(pod, failure);
      }
    }
    if (failures.size > 0 && [...failures.values()].every((failure) => hasStatus(failure, 404)))
      throw failed(
        `The validators are of a release that takes no uploads, so ${file} was not sent.`,
        'Upgrade them to 0.4.0 or later.',
      );
    if (now() - best.at >= MAX_STALL_MS) throw stalled(file, failures, options);
    await wait(backoffMs(round, RETRY_MS, MAX_RETRY_MS), signal);
  }
}

async function podsOf({ connection, network, node }: SendOptions, signal: AbortSignal): Promise<readonly string[]> {
  const { items } = await connection.client.list(listedKinds.nodes, { namespace: connection.namespace, signal });
  // One that is being deleted could take the only copy with it.
  const nodes = items.filter((one) => one.metadata.deletionTimestamp === undefined && !isServer(one));
  return runningIn(network, { nodes }).flatMap((each) => (node === undefined || each.node === node ? [each.pod] : []));
}

const hasStatus = (failure: unknown, status: number): boolean =>
  failure instanceof UploadRefusedError && failure.status === status;

/** Neither waiting nor another validator helps with these. Each validator needs room for all of the data. */
function throwIfFinal(file: string, pod: string, failure: unknown): void {
  if (failure instanceof CommandError) throw failure;
  const message = `${file} could not be sent to ${withSource(pod, reasonOf(failure))}.`;
  if (hasStatus(failure, 507)) throw failed(message, 'Then run the command again.');
  if (hasStatus(failure, 400)) throw failed(message, 'Use murmur of the same release as the validators.');
  if (String(failure).startsWith('403')) throw failed(message, 'Ask an administrator for that permission.');
}

function stalled(
  file: string,
  failures: ReadonlyMap<string, unknown>,
  { connection, network, node }: SendOptions,
): CommandError {
  const reasons = [...failures].slice(0, 3).map(([pod, failure]) => withSource(pod, reasonOf(failure)));
  const nobody = node === undefined ? `No validator of network ${network} runs` : `Validator ${node} does not run`;
  return timedOut(
    `${file} could not be sent. ${reasons.join('; ') || nobody}.`,
    `See why with murmur status ${connection.where}. Running the command again resumes the upload.`,
  );
}
