import type { ObjectKey, Stores } from '../../lib/kube/index.ts';
import type { Charter, CharterModel, EarlierVoting, Member } from '../../network/membership/index.ts';
import type { VotingSet } from '../../network/trust/index.ts';
import type { Model } from '../kinds.ts';
import type { RoomRule } from '../model/charter-room.ts';
import type { Action } from '../reconcile/action.ts';
import type { Authority } from './authority-keeper.ts';

/** The content of a charter, without its number and date. */
export type CharterContent = Pick<Charter, 'members' | 'models' | 'placements' | 'joint' | 'chain' | 'factorsAt'>;

/** What earlier charters say of models. */
export interface EarlierModels {
  /** Those of the recorded charter. */
  readonly recorded: readonly CharterModel[];
  /** Those of the newest charter that anybody has. */
  readonly newest: readonly Partial<CharterModel>[];
}

/** A set that votes on all heights, which are never closed. Stakes and ratings do not change its weights and factors. */
export interface FixedVoting {
  readonly digest: string;
  /** May be unknown after a restore from a backup. */
  readonly set: VotingSet | undefined;
  /** The sets that have voted on a model before, by its uid. */
  readonly earlier?: ReadonlyMap<string, readonly EarlierSeats[]>;
}

export interface EarlierSeats {
  readonly entry: EarlierVoting;
  readonly set: VotingSet;
}

/** What a feature contributes to one charter. Its functions are pure, and each gets the result of the part before. */
export interface CharterPart extends RoomRule {
  /** Weighs our validators, or adds others. */
  validators?(validators: readonly Member[]): readonly Member[];
  /** Chooses the Models that apply for room. */
  models?(models: readonly Model[]): readonly Model[];
  /** Adds its own fields, before factors and voting sets are planned. */
  content?(content: CharterContent, earlier: EarlierModels): CharterContent;
  readonly fixedVoting?: FixedVoting;
  /** When this changes, all ValidatorNodes of the network are reconciled. */
  readonly shownByNodes?: unknown;
  /** For content that changes without any event. */
  readonly requeueAfterMs?: number;
  /** What must be stored before a charter with this content is. */
  beforeRecording?(content: CharterContent): readonly Action[];
  /** Performed once the charter is recorded. */
  readonly actions?: readonly Action[];
}

/** What a feature does for each charter. */
export interface CharterFeature {
  /** Its parts of the next charter. With `wait`, none is written until the feature wakes the network. */
  charter?(stores: Stores, network: ObjectKey, authority: Authority): Promise<readonly CharterPart[] | 'wait'>;
}

export const fixedVotingOf = (parts: readonly CharterPart[] = []): FixedVoting | undefined =>
  parts.find(({ fixedVoting }) => fixedVoting !== undefined)?.fixedVoting;
