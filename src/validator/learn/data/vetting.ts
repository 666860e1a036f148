/**
 * Voters must describe a model alike, and those of release 0.6.0 describe it with the values of few people. So a fleet leaves these out
 * only once its last validator is upgraded.
 */
import { describesPrivateRows } from '../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';
import type { Topology } from '../../topology.ts';

/** How long after its start a validator waits for the reports of the others. */
const LISTEN_MS = 10_000;
const POLL_MS = 100;

/** The learner must be started again. */
export class VettingOutdatedError extends Error {
  override readonly name = 'VettingOutdatedError';
}

export interface VettingOptions {
  readonly self: string;
  readonly topology: () => Pick<Topology, 'trainers' | 'report' | 'allVetRows'>;
  readonly monotonic: () => number;
  readonly sleep: (milliseconds: number, signal: AbortSignal) => Promise<void>;
}

/** For the learners of one task. */
export interface Vetting {
  /** @returns `LearnerInit.isPublic` for the next one */
  begin(model: TrainingModel, signal: AbortSignal): Promise<boolean>;
  isOutdated(): boolean;
}

/** Call it when the validator starts. */
export function buildVetting({ self, topology, monotonic, sleep }: VettingOptions): () => Vetting {
  const until = monotonic() + LISTEN_MS;
  const isUnheard = ({ peerId }: { readonly peerId: string }): boolean =>
    peerId !== self && topology().report(peerId) === undefined;
  const isInDoubt = (uid: string): boolean => topology().allVetRows() && topology().trainers(uid).some(isUnheard);
  return () => {
    /** Undefined if it makes no difference. */
    let isVetting: boolean | undefined;
    return {
      async begin({ uid, spec, certified }, signal) {
        if (!describesPrivateRows(spec)) return false;
        // Trained weights are converted at each change, which a wrong guess would make twice.
        while (certified !== undefined && monotonic() < until && isInDoubt(uid)) await sleep(POLL_MS, signal);
        isVetting = topology().allVetRows();
        return !isVetting;
      },
      isOutdated: () => isVetting !== undefined && isVetting !== topology().allVetRows(),
    };
  };
}
