/** What the trainers of this validator's owner say about a model, and how much each of them counts. Other owners have no say. Pure. */
import type { CharterModel, Member } from '../../network/membership/index.ts';
import { type Report, reportLimits } from '../../network/overlay/index.ts';
import { cappedWeights, weightOf } from '../../network/trust/index.ts';
import type { HistoryWorld, Opinion } from './types.ts';

/** A validator that has not heard most trainers for this time decides without them. */
const LISTEN_MS = 10_000;
/** The same while a trainer has so many models that its reports name them in turn. */
const LISTEN_IN_TURN_MS = 120_000;

export interface HearingOptions {
  /** The peer id of this validator or server. */
  readonly self: string | undefined;
  readonly trainers: readonly Pick<Member, 'peerId' | 'weight'>[];
  readonly isJoint: boolean;
  /** Whether each trainer has data of its own. Otherwise, a trainer that reports new ones is not believed. */
  readonly hasOwnData: boolean;
  readonly isConvicted: (peer: string) => boolean;
  readonly reportOf: (peer: string) => Pick<Report, 'models'> | undefined;
  /** The time since this process first saw the present generation of the model. */
  readonly listenedMs: number;
}

type Heard = Pick<HistoryWorld, 'opinions' | 'ownWeight' | 'totalWeight' | 'isListening' | 'otherOwnDataAges'>;

export function hearTrainers(
  { uid, generation }: Pick<CharterModel, 'uid' | 'generation'>,
  { self, trainers, isJoint, hasOwnData, isConvicted, reportOf, listenedMs }: HearingOptions,
): Heard {
  const trusted = trainers.filter(({ peerId }) => peerId === self || !isConvicted(peerId));
  // In a joint network, a seat has the weight of its owner, and the owner's other validators have none. Here they are equals.
  const weighted = cappedWeights(trusted.map(({ peerId, weight }) => ({ peerId, weight: isJoint ? 1 : weight || 1 })));
  const others = weighted
    .filter(({ peerId }) => peerId !== self)
    .map(({ peerId, weight }) => {
      const { models = [] } = reportOf(peerId) ?? {};
      const report = models.find((one) => one.uid === uid);
      return { weight, report, isInTurn: models.length >= reportLimits.models };
    });
  const opinions = others.flatMap(({ report, weight }): readonly Opinion[] =>
    report?.generation === generation ? [{ ...report, weight }] : [],
  );
  const ownWeight = BigInt(weighted.find(({ peerId }) => peerId === self)?.weight ?? 0);
  const areMostHeard = others.length === 0 || 2n * weightOf(opinions) > weightOf(others);
  const isAnyInTurn = others.some(({ report, isInTurn }) => isInTurn && report?.generation !== generation);
  return {
    opinions,
    ownWeight,
    totalWeight: ownWeight + weightOf(others),
    isListening: !areMostHeard && listenedMs < (isAnyInTurn ? LISTEN_IN_TURN_MS : LISTEN_MS),
    // Of any generation: murmur own-data changes the spec, and a trainer may get that charter earlier.
    otherOwnDataAges: hasOwnData ? others.flatMap(({ report }) => report?.ownDataAge ?? []) : [],
  };
}
