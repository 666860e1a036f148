import { type Factors, FULL_FACTOR } from '../../lib/base/index.ts';
import type { Charter, CharterModel, Member } from './charter.ts';

interface Tables {
  readonly present: readonly Factors[];
  /** The earlier factors, then the present ones. */
  readonly both: readonly Factors[];
}

/** Cached, since a charter is immutable, and each vote asks. */
const tables = new WeakMap<readonly Member[], Tables>();

/**
 * The factors that count for a height. A certificate names them by its height, so its signers cannot choose others. It needs the
 * majority by one of these tables, and the first decides the turns to propose.
 * - Up to the version that the charter names as certified there are none, so stored certificates stay valid.
 * - Below `factorsFrom` the earlier and the present factors count, since validators get a charter at different times.
 * - From there on only the present ones count.
 */
export function factorsOfHeight(
  { members }: Pick<Charter, 'members'>,
  { certified, factorsFrom = 0 }: Pick<CharterModel, 'certified' | 'factorsFrom'>,
  height: number,
): readonly Factors[] {
  if (height <= (certified?.age ?? 0)) return [];
  const { present, both } = tables.get(members) ?? tablesOf(members);
  return height < factorsFrom ? both : present;
}

function tablesOf(members: readonly Member[]): Tables {
  const table = (factorOf: (member: Member) => number | undefined): Factors =>
    new Map(
      members.flatMap((member) => {
        const factor = factorOf(member) ?? FULL_FACTOR;
        return factor === FULL_FACTOR ? [] : [[member.stakeKey, factor] as const];
      }),
    );
  const present = table(({ factor }) => factor);
  const earlier = table(({ earlierFactor, factor }) => earlierFactor ?? factor);
  const made = { present: present.size === 0 ? [] : [present], both: [earlier, present] };
  tables.set(members, made);
  return made;
}
