import type { Report } from '../../overlay/index.ts';
import type { Roster } from '../roster.ts';
import type { VoteFloorOptions } from '../versions/vote-floor.ts';

/** Whose reports confirm ages and times for doppelganger protection. */
export interface Witnesses extends Pick<VoteFloorOptions, 'self' | 'validators'> {
  /** Whose report this is, and what counts of it; undefined if the sender is no witness. */
  testimony(from: string, report: Report): { readonly witness: string; readonly report: Report } | undefined;
}

/**
 * The witnesses are the validators. For a seat they are the other owners, each of which counts once. It takes their voting ages, since the
 * age of a fast owner's model can be far above all heights.
 */
export function witnessesOf(
  self: string,
  roster: Pick<Roster, 'validators' | 'foreign' | 'isSeat' | 'ownerOf' | 'isOutsider'>,
): Witnesses {
  return {
    self,
    validators() {
      const others = new Set(roster.isSeat() ? roster.foreign().map(({ owner = '' }) => owner) : []);
      return others.size === 0 ? roster.validators() : [self, ...others].map((peerId) => ({ peerId, weight: 1 }));
    },
    testimony(from, report) {
      if (!roster.isOutsider(from)) return { witness: from, report };
      const witness = roster.ownerOf(from);
      const models = report.models.flatMap((model) =>
        model.votingAge === undefined ? [] : { ...model, age: model.votingAge },
      );
      return witness === undefined ? undefined : { witness, report: { ...report, models } };
    },
  };
}
