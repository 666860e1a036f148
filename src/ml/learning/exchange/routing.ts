import type { Random } from '../../../lib/base/index.ts';
import type { Relation, Way } from './strategy.ts';

/** The validators at one moment, by peer id. */
export interface View {
  /** All validators of the model, this one included, in an order that all share. */
  readonly members: readonly string[];
  /** Those of the others that are connected. */
  readonly neighbours: readonly string[];
  /** Whether no message to this validator is being sent already. One that is not connected is dialed. */
  readonly isFree: (peer: string) => boolean;
  /**
   * Whether there is evidence against a validator, which may be this one. It aggregates for nobody, and nobody waits for it. It still gets
   * models: where its vote is needed, it must keep up with the heights.
   */
  readonly isConvicted?: ((peer: string) => boolean) | undefined;
  /** Milliseconds, never going back; differs between validators. */
  readonly now: number;
  /** Milliseconds since the epoch: about the same for all. */
  readonly time: number;
}

/** One message and its receivers. */
export interface Dispatch {
  readonly way: Way;
  readonly to: readonly string[];
}

/** Decides whom to send to. This part of a strategy runs beside the network and does not see weights. */
export interface Routing {
  /** What is to be sent now. */
  next(view: View): readonly Dispatch[];
  /** The role of a sender towards this validator. */
  relation(from: string, view: View): Relation;
  /**
   * Called after a message of this sender was merged or refused. Absent where received messages do not influence what is sent next.
   * @param isJudged whether the message was valid, so that its model was judged
   */
  heard?(from: string, isJudged: boolean, now: number): void;
  /** A message could not be sent to this validator. */
  failed(to: string, now: number): void;
}

export interface RoutingOptions {
  /** This validator. */
  readonly self: string;
  /** Uid of the Model: seeds what all validators must agree on. */
  readonly uid: string;
  /** For choices that need not agree with others. */
  readonly random: Random;
  /** Mean wait between two exchanges, milliseconds. */
  readonly waitMilliseconds: number;
}
