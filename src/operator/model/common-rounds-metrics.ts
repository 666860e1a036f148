import type { Gauges } from '../metrics/gauges.ts';
import { type ModelSeries, OF_MODEL } from './metrics.ts';

/** The series of `status.commonRounds`. Their number is bounded, since it lists at most 16 members. */
export function commonRoundsMetrics(gauges: Gauges): ModelSeries {
  const ofMember = gauges.with([...OF_MODEL, 'member']);
  const rounds = gauges.add({
    name: 'murmuration_model_common_rounds',
    help: 'Number of rounds of the run that have a result. Absent without learning.commonRounds.',
    labels: OF_MODEL,
  });
  const share = ofMember(
    'murmuration_model_member_share_ratio',
    'Share of a validator or an owner in the last common round in which it counted, 0 to 1.',
  );
  const trust = ofMember(
    'murmuration_model_member_trust_ratio',
    'Factor for the share of an owner in common rounds, 0 to 1. It is below 1 while the other owners find that its changes do harm.',
  );
  const memberRounds = gauges.add({
    name: 'murmuration_model_member_rounds',
    help: "Number of common rounds of the run, by the state of a member's weights in them: counted, lowered, shortened, late, or refused.",
    labels: [...OF_MODEL, 'member', 'state'],
  });
  const awaited = ofMember(
    'murmuration_model_member_awaited_bool',
    '1 if the present common round has waited for a member for more than ten seconds, else 0.',
  );
  return (show, labels, { status }) => {
    const { round, members = [], waitingFor = [] } = status?.commonRounds ?? {};
    show(rounds, labels, round);
    for (const {
      name: member,
      rounds: counted,
      lowered = 0,
      shortened = 0,
      late = 0,
      refused = 0,
      ...last
    } of members) {
      show(share, { ...labels, member }, last.share === undefined ? undefined : Number(last.share));
      show(trust, { ...labels, member }, Number(last.trust ?? 1));
      for (const [state, count] of Object.entries({ counted, lowered, shortened, late, refused }))
        show(memberRounds, { ...labels, member, state }, count);
    }
    for (const member of new Set([...members.map(({ name }) => name), ...waitingFor]))
      show(awaited, { ...labels, member }, Number(waitingFor.includes(member)));
  };
}
