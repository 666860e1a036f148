import type { CommonRoundsStatus } from '../../../../api/index.ts';
import type { StoredFile } from '../../../../lib/disk/index.ts';
import type { Snapshot } from '../../../../ml/learning/index.ts';
import type { Claim } from './certified.ts';
import type { Wanted } from './collectors/collection.ts';
import type { Mail } from './protocols.ts';
import type { Result } from './rules/state.ts';
import type { Shapes } from './weights/tensors.ts';

/** What the rest of a validator sees of the rounds of one group. */
export interface CommonRounds {
  readonly status: CommonRoundsStatus;
  readonly isAtPlateau: boolean;
  /** See CommonRoundsStatus.final. */
  readonly isFinal: boolean;
  /** The last decision, for a manifest. Undefined before the first. */
  readonly claim: Claim | undefined;
  readonly shapes: Shapes;
  /** The steps of `learning.privacy` that the own owner has signed for. Undefined while others may know of more. */
  readonly signedSteps: number | undefined;
  /** Whether there are weights for a version of this height. */
  isDue(height: number): boolean;
  /** Whether a quorum of the present voters has made a decision. */
  proves(claim: Claim): boolean;
  /** Gives `use` weights for the learner. Undefined if they are not here. */
  lend<T>(result: Result, use: (weights: Snapshot) => Promise<T>): Promise<T | undefined>;
  answer(peer: string, mail: Mail): Mail;
  /** Waits for what another collector wants. Undefined if this member will not have it. */
  answerCollector(peer: string, wanted: Wanted, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** These two are undefined if the weights are not here. With masks, only the own validators get weights that are not settled. */
  open(digest: string): StoredFile | undefined;
  part(peer: string, digest: string, offset: number): Uint8Array | undefined;
}
