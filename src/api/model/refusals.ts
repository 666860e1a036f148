/** Who refuses whose weights or versions, in Models without `learning.commonRounds`. See ADR 136. */
import { z } from 'zod';

/** How many pairs a report or a status lists at most. */
export const MAX_REFUSALS = 8;
/** How many of them a message names. With its advice, it must fit into an event. */
const MAX_NAMED = 4;

const count = z.int().min(0);

export const PeerRefusal = z.object({
  by: z.string().max(253).describe('The validator that refuses. Between owners, it is the name of the owner.'),
  of: z.string().max(253).describe('The validator or owner that is refused.'),
  weights: count.describe('How often its weights were not merged.'),
  judged: count.describe('How often they were judged. Without code, both numbers are about the last 20 times.'),
  lasting: z.boolean().describe('true: its weights are refused so often that condition Cooperating is False.'),
  versions: count.describe('Number of its versions that were rejected since the last certified one.'),
});
export type PeerRefusal = z.output<typeof PeerRefusal>;

export const REFUSALS_FIX =
  'If their rows or learning rates just differ, train a new Model with learning.commonRounds. Otherwise compare their units and labels, and remove a member that you do not trust.';

/** One entry for each pair, the gravest first. Several seats can report on the same pair of owners. */
export function gravestRefusals(all: readonly PeerRefusal[]): PeerRefusal[] {
  const pairOf = ({ by, of }: PeerRefusal): string => `${by} ${of}`;
  const sorted = all.toSorted(
    (a, b) =>
      b.versions - a.versions ||
      Number(b.lasting) - Number(a.lasting) ||
      b.weights - a.weights ||
      b.judged - a.judged ||
      (pairOf(a) < pairOf(b) ? -1 : 1),
  );
  return [...Map.groupBy(sorted, pairOf).values()].flatMap(([first]) => first ?? []).slice(0, MAX_REFUSALS);
}

/** `north has rejected 3 versions of south, and refused its weights 10 of 15 times.` */
export function refusalsText(refusals: readonly PeerRefusal[]): string {
  const sentences = refusals.slice(0, MAX_NAMED).map(({ by, of, weights, judged, versions }) => {
    const often = `${weights} of ${judged} times`;
    if (versions === 0) return `${by} has refused the weights of ${of} ${often}.`;
    const rejected = `${by} has rejected ${versions} ${versions === 1 ? 'version' : 'versions'} of ${of}`;
    return weights === 0 ? `${rejected}.` : `${rejected}, and refused its weights ${often}.`;
  });
  return [...sentences, ...(refusals.length > MAX_NAMED ? ['status.refusals lists more.'] : [])].join(' ');
}
