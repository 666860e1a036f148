/** Sends an upload to a network, through a port forward to one of its validators. The others fetch it from that one. */

import { findCondition, isServer, isTrue, NODE_CONDITIONS, PORTS, REASONS, whyUnready } from '../../api/index.ts';
import { backoffMs } from '../../lib/base/index.ts';
import { runningIn } from '../cluster/choose.ts';
import type { Connection } from '../cluster/connection.ts';
import { type Listed, listedKinds } from '../cluster/list.ts';
import { readAbsence, WaitNotes } from '../cluster/wait-notes.ts';
import { WAKE_MINUTES } from '../cluster/wake.ts';
import { CommandError, failed, reasonOf, timedOut, withSource } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { FORWARD_FORBIDDEN } from '../pod/tunnels.ts';
import type { PackedUpload } from './pack.ts';
import { transfer, UploadRefusedError } from './transfer.ts';

/** How long an upload may get no further. */
const MAX_STALL_MS = 3 * 60_000;
const RETRY_MS = 100;
const MAX_RETRY_MS = 1000;
const PARALLEL_CHUNKS = 4;

/** Reasons of a pod that waits for a queue, a machine or its image. */
const WAITING: ReadonlySet<string | undefined> = new Set([
  REASONS.SchedulingGated,
  REASONS.NoGpuFree,
  REASONS.Unschedulable,
  REASONS.Pending,
]);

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
  { now, note, wait, signal }: Pick<ClientIo, 'now' | 'note' | 'wait' | 'signal'>,
): Promise<{ readonly sentBytes: number }> {
  const { tunnels } = options.connection;
  const { file } = packed.source;
  const awakeBy = now() + WAKE_MINUTES * 60_000;
  const notes = new WaitNotes({ now, note });
  let sentBytes = 0;
  let best = { left: Number.POSITIVE_INFINITY, at: now() };
  const onSent = (bytes: number, left: number): void => {
    sentBytes += bytes;
    if (left < best.left) best = { left, at: now() };
    options.onProgress?.(packed.bytes - left, packed.bytes);
  };
  for (let round = 0; ; round++) {
    const failures = new Map<string, unknown>();
    const validators = await validatorsOf(options, signal);
    const nodes = validators.filter((one) => !WAITING.has(findCondition(one, NODE_CONDITIONS.PodReady)?.reason));
    // A fleet that is new, or that a new Model wakes, gets as much time as one that a command wakes.
    if (nodes.length === 0 && validators.length > 0 && now() < awakeBy) best = { ...best, at: now() };
    for (const { pod } of runningIn(options.network, { nodes })) {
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
    const unready = validators.some((one) => isTrue(one, 'Ready')) ? undefined : whyUnready(validators, now());
    notes.see((await readAbsence(options.connection, { now, signal })) ?? unready);
    if (now() - best.at >= MAX_STALL_MS) throw stalled(file, failures, options, notes);
    await wait(backoffMs(round, RETRY_MS, MAX_RETRY_MS), signal);
  }
}

async function validatorsOf({ connection, network, node }: SendOptions, signal: AbortSignal): Promise<Listed['nodes']> {
  const { items } = await connection.client.list(listedKinds.nodes, { namespace: connection.namespace, signal });
  // One that is being deleted could take the only copy with it.
  const nodes = items.filter((one) => one.metadata.deletionTimestamp === undefined && !isServer(one));
  return nodes.filter(
    ({ metadata, spec }) => spec.network === network && (node === undefined || metadata.name === node),
  );
}

const hasStatus = (failure: unknown, status: number): boolean =>
  failure instanceof UploadRefusedError && failure.status === status;

/** Neither waiting nor another validator helps with these. Each validator needs room for all of the data. */
function throwIfFinal(file: string, pod: string, failure: unknown): void {
  if (failure instanceof CommandError) throw failure;
  const message = `${file} could not be sent to ${withSource(pod, reasonOf(failure))}.`;
  if (hasStatus(failure, 507)) throw failed(message, 'Then run the command again.');
  if (hasStatus(failure, 400)) throw failed(message, 'Use murmur of the same release as the validators.');
  if (failure === FORWARD_FORBIDDEN) throw failed(message, 'Ask an administrator for that permission.');
}

function stalled(
  file: string,
  failures: ReadonlyMap<string, unknown>,
  { connection, network, node }: SendOptions,
  notes: WaitNotes,
): CommandError {
  const reasons = [...failures].slice(0, 3).map(([pod, failure]) => withSource(pod, reasonOf(failure)));
  const nobody = node === undefined ? `No validator of network ${network} runs` : `Validator ${node} does not run`;
  return timedOut(
    notes.explain(`${file} could not be sent. ${reasons.join('; ') || nobody}.`),
    `See why with murmur status ${connection.where}. Running the command again resumes the upload.`,
  );
}
