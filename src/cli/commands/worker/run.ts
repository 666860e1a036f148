import { createReadStream } from 'node:fs';
import { access, constants, mkdir } from 'node:fs/promises';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { failed, fileReason, usageError } from '../../../client/errors.ts';
import { cacheFolder, compiledFolder, releaseVersion } from '../../../client/folders.ts';
import { canonicalQuantity, decodeText, errorMessage, systemClock } from '../../../lib/base/index.ts';
import { realDisk } from '../../../lib/disk/index.ts';
import { webGpuModeOf } from '../../../ml/learning/index.ts';
import {
  parseIdentity,
  parseWorkerInvitation,
  type WorkerInvitation,
  WorkerInvitationError,
} from '../../../network/membership/index.ts';
import {
  ContributionFile,
  OfferClosedError,
  WorkerError,
  type WorkerEvent,
  type WorkerLimits,
  type WorkFile,
} from '../../../worker/index.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { contributionText, WorkerProgress } from '../../render/worker-progress.ts';
import { workFileIn } from '../../worker/chain/work-file.ts';
import { type EngagementFlags, enlisted, invited } from '../../worker/engagement.ts';

const DEFAULT_DISK_BYTES = 20 * 2 ** 30;
const MAX_INVITATION_BYTES = 64 * 1024;
/** A crash loses the counts of this time. */
const SAVE_MS = 10_000;

export interface WorkerRunFlags extends Partial<WorkerLimits>, EngagementFlags {
  readonly file: string;
  readonly gpu?: boolean;
}

/** Lends this computer, and prints what it has contributed, also if it ends with an error. */
export async function workerRun(flags: WorkerRunFlags, io: Io): Promise<void> {
  const file = await readWorkerFile(flags.file, io);
  const peerId = parseIdentity(file.identity).peerId.toString();
  const limits = limitsOf(flags);
  const env = { ...io.env, MURMURATION_WEBGPU: gpuModeOf(flags, io), NODE_COMPILE_CACHE: compiledFolder(io.env) };
  const folder = resolve(io.folder, cacheFolder(io.env), 'worker');
  const contribution = await openContribution(folder, peerId);
  const note = (line: string): void => io.note(`${new Date(io.now()).toTimeString().slice(0, 8)} ${line}`);
  const engagement =
    'owner' in file ? await enlisted(file, { store: contribution, note }, flags, io) : invited(file, flags);
  const progress = new WorkerProgress(env.MURMURATION_WEBGPU !== 'off');
  const onEvent = (event: WorkerEvent): void => {
    if (event.kind === 'task') contribution.add(event);
    const line = progress.lineFor(event, contribution.total, systemClock.monotonic());
    if (line !== undefined)
      note(event.kind === 'task' && event.outcome !== 'probation' ? engagement.withPay(line) : line);
  };
  const save = (): Promise<void> =>
    contribution.save().catch((error: unknown) => {
      onEvent({ kind: 'problem', message: `The counts cannot be saved in ${folder}: ${fileReason(error)}.` });
    });
  io.note(`${engagement.title} Stop it with Ctrl-C.`);
  io.note(`Limits: ${limits.cpus} CPU, ${size(limits.memory)} of memory, ${size(limits.disk)} in ${folder}.`);
  if (contribution.total.computeMs > 0) io.note(contributionText(contribution.total));
  using _ = setInterval(save, SAVE_MS);
  try {
    const world = { clock: systemClock, random: Math.random, signal: io.signal };
    await engagement.run({ ...world, limits, env, folder, onEvent, release: releaseVersion() });
  } catch (error) {
    if (error instanceof OfferClosedError) return note(`${error.message} ${error.fix}`);
    throw error instanceof WorkerError ? failed(error.message, error.fix) : error;
  } finally {
    await save();
    const { total } = contribution;
    if (flags.output === 'json') printJson(io.out, 'WorkerContribution', { ...engagement.summary(), peerId, ...total });
    else io.out.write(`${engagement.withPay(contributionText(total))}\n`);
  }
}

/** As flags write it. */
const size = (bytes: number): string | undefined => canonicalQuantity(`${Math.floor(bytes / 2 ** 20)}Mi`);

async function readWorkerFile(file: string, io: Io): Promise<WorkerInvitation | WorkFile> {
  const reading =
    file === '-'
      ? io.readInput()
      : buffer(createReadStream(resolve(io.folder, file), { end: MAX_INVITATION_BYTES })).then(decodeText);
  const content = await reading.catch((error: unknown) => {
    throw usageError(
      `The file ${file} cannot be read: ${fileReason(error)}.`,
      'Name the file that murmur worker invite or enlist wrote, or pass it in: murmur worker run - < FILE',
    );
  });
  try {
    return workFileIn(content) ?? parseWorkerInvitation(content);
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
