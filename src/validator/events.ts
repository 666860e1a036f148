import type { EventEmitter } from 'node:events';
import type { RoundLie } from '../network/membership/index.ts';
import type { Evidence } from '../network/trust/index.ts';

/** What services tell each other, with the arguments of each event. Listeners are called at once, and subscribe when they are built. */
export interface ValidatorEventMap {
  /** Something has changed that other members wait for, such as a new chunk. A report is sent ahead of its time. */
  news: [];
  /** A model has taken its first step or reached a height, which holds up other members. A report is sent without any delay. */
  aged: [];
  /** A version is certified. Its certificate is in `state.certificates` already. */
  certified: [];
  /** A certified version has got its metrics, or another one is chosen as the best. */
  measured: [];
  /** Common rounds have ended, and so has the copy of `learning.baseline`. Their result can get its final figures. */
  finished: [];
  /** A process that computes the answers of own code has joined or gone. */
  servingPods: [];
  /** The weights of a peer were judged for a merge. */
  weightsJudged: [uid: string, peer: string, isAccepted: boolean];
  /** This validator will not vote for the version that a peer has proposed. */
  versionRejected: [uid: string, proposer: string, height: number];
  /** A seat has lied in a common round. */
  lie: [proof: RoundLie | Evidence];
  /** The last files of a deleted Model are gone, so nothing has to be remembered of it. See volume/leftovers.ts. */
  forgotten: [uid: string];
  /** In a joint network, a quorum of the seats has reached this age of a model, so a new version may be due. */
  votingAge: [uid: string, age: number];
}

export type ValidatorEvents = Pick<EventEmitter<ValidatorEventMap>, 'emit' | 'on'>;
