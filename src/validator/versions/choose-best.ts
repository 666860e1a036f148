/** Chooses the best version where validators have different validation rows (`data.probe: own`). Pure. */
import { betterThan } from '../learn/measuring/better-loss.ts';

export interface Candidate {
  readonly cid: string;
  readonly age: number;
}

/** What one validator of the owner says. */
export interface Ballot {
  readonly best: Candidate | undefined;
  /** Losses on its validation rows. They can be compared with each other, but not with those of another validator. */
  readonly losses: readonly { readonly cid: string; readonly loss: number }[];
}

export interface Election {
  /** Of this validator, and of the owner's other validators that have reported lately. */
  readonly ballots: readonly Ballot[];
  /** Number of the owner's validators. */
  readonly validators: number;
  /** Whether training rests. Those that are away then count for the incumbent, or each restart could bring another best version. */
  readonly isAtRest?: boolean;
  /**
   * The age at which this validator began to train. Versions up to it were compared before, and are treated as if training rested.
   * Otherwise the first of three successors that gets its file would choose among them alone.
   */
  readonly resumedAt?: number | undefined;
  /** This validator's last choice. It needs no certificate, since it was checked when it was made. */
  readonly own?: Candidate | undefined;
  /** The best version when the charter was issued. It needs no certificate either, but can be an hour old. */
  readonly chartered?: Candidate | undefined;
  /** Whether this validator has only just got the newest version. It must not name that one before it knows the choice of the others. */
  readonly isNewcomer?: boolean;
  /** The kept versions that are known to be certified, newest first. */
  readonly certified: readonly Candidate[];
  /** False for a version that is lost, or that was trained with another schema. */
  readonly isUsable: (cid: string) => boolean;
}

/**
 * The version to beat: the one that most validators name as the best, so that they agree again after they have differed. Without a
 * certificate it counts only if the charter or more than half of all validators name it. If none is named, as after a restart of all, it
 * is this validator's last choice, or on a new volume that of the charter. Failing that, it is the oldest that is kept, since the best
 * version is kept whatever its age.
 */
export function incumbentOf({
  ballots,
  validators,
  own,
  chartered,
  isNewcomer,
  certified,
  isUsable,
}: Election): Candidate | undefined {
  const known = [own, chartered, ...certified].filter((one) => one !== undefined);
  const named = ballots.flatMap(({ best }) => (best !== undefined && isUsable(best.cid) ? [best] : []));
  const [first] = [...Map.groupBy(named, ({ cid, age }) => `${cid} ${age}`).values()]
    .flatMap(([version, ...others]) => (version === undefined ? [] : [{ version, votes: 1 + others.length }]))
    .filter(
      ({ version, votes }) =>
        2 * votes > validators || known.some(({ cid, age }) => cid === version.cid && age === version.age),
    )
    .sort((a, b) => b.votes - a.votes || b.version.age - a.version.age);
  if (isNewcomer && (ballots.length === 0 || named.length > 0)) return first?.version;
  return (
    first?.version ??
    [own ?? chartered, ...certified.toReversed()].find((one) => one !== undefined && isUsable(one.cid))
  );
}

/** A later version replaces the incumbent when more than half of the ballots have a lower loss for it. */
export function chooseBest(election: Election, minDelta?: string): Candidate | undefined {
  const { ballots, validators, isAtRest, resumedAt = 0, certified, isUsable } = election;
  const beats = (later: Candidate, earlier: Candidate): boolean => {
    const convinced = ballots.filter(({ losses }) => {
      const lossOf = ({ cid }: Candidate): number => losses.find((one) => one.cid === cid)?.loss ?? Number.NaN;
      return lossOf(later) < betterThan(lossOf(earlier), minDelta);
    });
    return 2 * convinced.length > (isAtRest || later.age <= resumedAt ? validators : ballots.length);
  };
  let best = incumbentOf(election);
  for (const version of certified.toReversed()) {
    if (best !== undefined && version.age > best.age && isUsable(version.cid) && beats(version, best)) best = version;
  }
  return best;
}
