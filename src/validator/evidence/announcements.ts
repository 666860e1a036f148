import { hasOwnProbe } from '../../api/index.ts';
import type { Random } from '../../lib/base/index.ts';
import { type Charter, isSeat, type Member } from '../../network/membership/index.ts';
import { type ConvictionReport, MAX_REPORTED_CONVICTIONS } from '../../network/overlay/index.ts';
import type { Conviction } from './conviction-store.ts';

/** Who gets a report or an accusation: the own fleet, or the other owners of a joint network. */
export type Audience = 'own' | 'others';

/** The convictions of present members that an audience may know of. */
export function convictionsFor(
  audience: Audience,
  charter: Charter | undefined,
  against: (member: Member) => Conviction | undefined,
): readonly Conviction[] {
  return (charter?.members ?? []).flatMap((member) => {
    const conviction = against(member);
    if (charter === undefined || conviction === undefined) return [];
    return audience === 'own' || (isSeat(member) && isShared(conviction, charter)) ? [conviction] : [];
  });
}

/** Where each owner validates with its own rows, the input of a forged answer may be one of them. */
function isShared({ network, model, reason }: Conviction, { joint, models }: Charter): boolean {
  const spec = models.find(({ uid }) => uid === model)?.spec;
  if (network !== joint?.id || spec === undefined) return false;
  return reason !== 'ForgedAnswer' || spec.data === undefined || !hasOwnProbe(spec.data);
}

/** The part of a conviction that is reported. */
export const reportOf = ({ id, reason, peerId, stakeKey, model, bytes }: Conviction): ConvictionReport => ({
  id,
  reason,
  peerId,
  stakeKey,
  model,
  bytes,
});

/** The convictions for the next report: some at random, if there are more than fit. */
export function announce(all: readonly Conviction[], random: Random): readonly ConvictionReport[] {
  if (all.length <= MAX_REPORTED_CONVICTIONS) return all.map(reportOf);
  const from = Math.floor(random() * all.length);
  return [...all.slice(from), ...all.slice(0, from)].slice(0, MAX_REPORTED_CONVICTIONS).map(reportOf);
}
