/** Turns the status of a Network into what the page shows of its owners. Pure. */
import { findCondition, type JointNetwork, NETWORK_CONDITIONS, parseMetrics, shownResultOf } from '../api/index.ts';
import type { ShownJoint } from './page-state.ts';

export function jointOf(network: JointNetwork): ShownJoint {
  const { spec, status } = network;
  const agreed = findCondition(network, NETWORK_CONDITIONS.Agreed);
  return {
    owner: spec.owner,
    ...(status?.agreement === undefined
      ? { waiting: agreed?.message ?? 'No agreement is in force.' }
      : { agreement: status.agreement.number }),
    owners: (status?.owners ?? []).map(({ name, weight, seats, connected, blocked, lastContact, problem, models }) => ({
      name,
      weight,
      seats,
      connected,
      isBlocked: blocked === true,
      ...(lastContact === undefined ? {} : { lastContact: Date.parse(lastContact) }),
      ...(problem === undefined ? {} : { problem }),
      results: models.map((one) => ({
        model: one.name,
        together: parseMetrics(shownResultOf(one).metrics),
        weights: shownResultOf(one).weights,
        alone: parseMetrics(one.alone),
      })),
    })),
    pending: (status?.pending ?? []).map(({ digest, number, signedBy, missing, conflictsWith, refusal }) => ({
      digest,
      number,
      signedBy,
      missing,
      isContested: conflictsWith.length > 0,
      ...(refusal === undefined ? {} : { refusal }),
    })),
  };
}
