import { createReadStream } from 'node:fs';
import { access, constants, mkdir } from 'node:fs/promises';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { canonicalQuantity, decodeText, errorMessage, systemClock } from '../../../base/index.ts';
import { failed, fileReason, usageError } from '../../../client/errors.ts';
import { cacheFolder, compiledFolder, releaseVersion } from '../../../client/folders.ts';
import { realDisk } from '../../../disk/index.ts';
import { webGpuModeOf } from '../../../learning/index.ts';
import {
  parseIdentity,
  parseWorkerInvitation,
  type WorkerInvitation,
  WorkerInvitationError,
} from '../../../membership/index.ts';
import {
  ContributionFile,
  runWorker,
  WorkerError,
  type WorkerEvent,
  type WorkerLimits,
} from '../../../worker/index.ts';
import type { OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { contributionText, WorkerProgress } from '../../render/worker-progress.ts';

const DEFAULT_DISK_BYTES = 20 * 2 ** 30;
const MAX_INVITATION_BYTES = 64 * 1024;
/** A crash loses the counts of this time. */
const SAVE_MS = 10_000;

export interface WorkerRunFlags extends Partial<WorkerLimits>, OutputFlags {
  readonly file: string;
  readonly gpu?: boolean;
}

/** Lends this computer, and prints what it has contributed, also if it ends with an error. */
export async function workerRun(flags: WorkerRunFlags, io: Io): Promise<void> {
  const invitation = await readInvitation(flags.file, io);
  const { network, model, name, until } = invitation;
  const peerId = parseIdentity(invitation.identity).peerId.toString();
  const limits = limitsOf(flags);
  const env = { ...io.env, MURMURATION_WEBGPU: gpuModeOf(flags, io), NODE_COMPILE_CACHE: compiledFolder(io.env) };
  const folder = resolve(io.folder, cacheFolder(io.env), 'worker');
  const contribution = await openContribution(folder, peerId);
  const progress = new WorkerProgress(env.MURMURATION_WEBGPU !== 'off');
  const onEvent = (event: WorkerEvent): void => {
    if (event.kind === 'task') contribution.add(event);
    const line = progress.lineFor(event, contribution.total, systemClock.monotonic());
    if (line !== undefined) io.note(`${new Date(io.now()).toTimeString().slice(0, 8)} ${line}`);
  };
  const save = (): Promise<void> =>
    contribution.save().catch((error: unknown) => {
      onEvent({ kind: 'problem', message: `The counts cannot be saved in ${folder}: ${fileReason(error)}.` });
    });
  io.note(`Worker ${name} of model ${model}, invited until ${until.toISOString()}. Stop it with Ctrl-C.`);
  io.note(`Limits: ${limits.cpus} CPU, ${size(limits.memory)} of memory, ${size(limits.disk)} in ${folder}.`);
  if (contribution.total.computeMs > 0) io.note(contributionText(contribution.total));
  using _ = setInterval(save, SAVE_MS);
  try {
    const world = { clock: systemClock, random: Math.random, signal: io.signal };
    await runWorker({ ...world, invitation, limits, env, folder, onEvent, release: releaseVersion() });
  } catch (error) {
    throw error instanceof WorkerError ? failed(error.message, error.fix) : error;
  } finally {
    await save();
    const { total } = contribution;
    if (flags.output === 'json') printJson(io.out, 'WorkerContribution', { network, model, name, peerId, ...total });
    else io.out.write(`${contributionText(total)}\n`);
  }
}

/** As flags write it. */
const size = (bytes: number): string | undefined => canonicalQuantity(`${Math.floor(bytes / 2 ** 20)}Mi`);

async function readInvitation(file: string, io: Io): Promise<WorkerInvitation> {
  const reading =
    file === '-'
      ? io.readInput()
      : buffer(createReadStream(resolve(io.folder, file), { end: MAX_INVITATION_BYTES })).then(decodeText);
  const content = await reading.catch((error: unknown) => {
    throw usageError(
      `The file ${file} cannot be read: ${fileReason(error)}.`,
      'Name the file that murmur worker invite wrote, or pass it in: murmur worker run - < FILE',
    );
  });
  try {
    return parseWorkerInvitation(content);
  } catch (error) {
    throw error instanceof WorkerInvitationError ? usageError(error.message) : error;
  }
}

/** The default is half of a machine, or all that a container is limited to. */
function limitsOf(flags: Partial<WorkerLimits>): WorkerLimits {
  const within = (given: number | undefined, allowed: number, machine: number): number =>
    Math.min(given ?? (allowed < machine ? allowed : Math.ceil(machine / 2)), allowed, machine);
  return {
    cpus: within(flags.cpus, availableParallelism(), cpus().length || availableParallelism()),
    memory: within(flags.memory, process.constrainedMemory() || totalmem(), totalmem()),
    disk: flags.disk ?? DEFAULT_DISK_BYTES,
  };
}

function gpuModeOf({ gpu }: WorkerRunFlags, { env }: Io): string {
  try {
    const mode = webGpuModeOf(env);
    return gpu === true && mode === 'off' ? 'gpu' : mode;
  } catch (error) {
    throw usageError(`MURMURATION_WEBGPU is wrong: ${errorMessage(error)}.`, 'Unset it, and add --gpu to use a GPU.');
  }
}

async function openContribution(folder: string, peerId: string): Promise<ContributionFile> {
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await access(folder, constants.W_OK);
    return await ContributionFile.open(realDisk, join(folder, `${peerId}.json`));
  } catch (error) {
    throw failed(
      `The folder ${folder} cannot be used: ${fileReason(error)}.`,
      'Set MURMURATION_CACHE to a folder that you can write to.',
    );
  }
}
