import { isVolumeFull } from '../../../lib/disk/index.ts';
import { type Executor, ExecutorLimitError, type Graph, type LoadOptions, type Session } from '../../graph/index.ts';
import { PretrainedError } from '../errors.ts';

const MIB = 2 ** 20;
/** A validator needs this much besides the weights, */
const PROCESS_BYTES = 250 * MIB;
/** and this multiple of them, with the activations. */
const WEIGHTS_FACTOR = 1.3;
/** Activations grow more slowly than weights, so those beyond this size have a smaller factor. */
const LARGE = { bytes: 2048 * MIB, factor: 1.1 } as const;

/** The bytes that a validator needs to run models with weights of this size. */
export const memoryFor = (weightBytes: number): number =>
  PROCESS_BYTES +
  WEIGHTS_FACTOR * Math.min(weightBytes, LARGE.bytes) +
  LARGE.factor * Math.max(0, weightBytes - LARGE.bytes);

export interface LoadModelOptions extends LoadOptions {
  readonly executor: Executor;
  /** The memory limit of the container in bytes, or else the size of the machine's memory. */
  readonly memoryLimit: number;
}

/**
 * Loads a graph if it fits into the memory limit. A container that exceeds its limit would be killed again and again.
 * @param moreBytes what else the caller needs, such as the activations of training
 * @throws PretrainedError, also from `run`
 */
export async function loadSession(graph: Graph, options: LoadModelOptions, moreBytes = 0): Promise<Session> {
  const { executor, memoryLimit } = options;
  const weightBytes = executor.weightBytes(graph, options);
  const needed = memoryFor(weightBytes) + moreBytes;
  if (needed > memoryLimit) {
    throw new PretrainedError(
      'InsufficientMemory',
      `The model does not fit into the memory limit of ${Math.floor(memoryLimit / MIB)}Mi. ` +
        `Set resources.requests.memory and resources.limits.memory of the validators to at least ${Math.ceil(needed / MIB / 64) * 64}Mi.`,
    );
  }
  // Another thread may load the same weights, and cannot share them if they are packed.
  const isPacked = options.isPacked === true && needed + weightBytes <= memoryLimit;
  const session = await executor.load(graph, { ...options, isPacked }).catch(translate);
  return {
    run(feeds) {
      try {
        return session.run(feeds);
      } catch (error) {
        return translate(error);
      }
    },
    dispose: () => session.dispose(),
  };
}

const LIMIT_REASONS = {
  memory: 'InsufficientMemory',
  quantize: 'PretrainedUnsupported',
  device: 'PretrainedLoadFailed',
} as const;

function translate(error: unknown): never {
  if (isVolumeFull(error)) {
    throw new PretrainedError(
      'VolumeFull',
      'The volume filled up while the weights were converted. Raise storage.size of the validators, or delete a Model. The conversion then goes on.',
      { cause: error },
    );
  }
  if (!(error instanceof ExecutorLimitError)) throw error;
  throw new PretrainedError(LIMIT_REASONS[error.limit], error.message);
}
