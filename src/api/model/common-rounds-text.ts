/** `status.commonRounds` in words, for conditions, commands and the web page. Pure. */
import { rankedMetricOf } from './code-best.ts';
import type { ShownRounds } from './common-rounds.ts';
import { metricLabel } from './metric-labels.ts';
import { isOverconfident } from './privacy.ts';
import { MAX_HARMFUL_ROUNDS, type SummedMetric } from './secure-sum.ts';

/** Undefined unless the present round waits, or lacks members of an earlier release. */
export function awaitedMembersText(rounds: Omit<ShownRounds, 'members'> | undefined): string | undefined {
  const outdated = rounds?.outdated?.length
    ? `These members run an earlier release, and must upgrade to take part: ${rounds.outdated.join(', ')}.`
    : [];
  return [waitText(rounds) ?? [], outdated].flat().join(' ') || undefined;
}

function waitText(rounds: Omit<ShownRounds, 'members'> | undefined): string | undefined {
  const { round = 0, waitingFor = [], lacksQuorum, summed } = rounds ?? {};
  if (waitingFor.length === 0 && !lacksQuorum) return undefined;
  const waits = `Round ${round + 1} waits for ${waitingFor.join(', ') || 'other members'}.`;
  if (summed !== undefined) return `${waits} The secure sum needs them, so nobody trains on meanwhile.`;
  return lacksQuorum ? `${waits} Too many members are away to go on without them.` : waits;
}

/** What the members compare results by. A private classifier is measured as if it were calibrated, which it is not. */
export const commonFigureName = (
  spec: Parameters<typeof isOverconfident>[0] & Parameters<typeof rankedMetricOf>[0],
): string => (isOverconfident(spec) ? 'loss if calibrated' : rankedMetricOf(spec));

const roundsText = (count: number): string => `${count} ${count === 1 ? 'round' : 'rounds'}`;

/** Why a member has counted less than its rows would in FedAvg, such as `shortened in 2 rounds`. */
const memberRemarks = ({
  limited,
  lowered,
  shortened,
  late,
  refused,
}: ShownRounds['members'][number]): readonly string[] => [
  ...(limited ? ['limited by maxShare'] : []),
  ...(lowered ? [`lowered for harm in ${roundsText(lowered)}`] : []),
  ...(shortened ? [`shortened in ${roundsText(shortened)}`] : []),
  ...(late ? [`late in ${roundsText(late)}`] : []),
  ...(refused ? [`refused in ${roundsText(refused)}`] : []),
];

/** The cells of a table of members. There are none with a secure sum, which hides the shares. */
export const memberRows = ({ round, members, summed }: ShownRounds) =>
  (summed === undefined ? members : []).map((one) => ({
    name: one.name,
    rounds: `${one.rounds} of ${round}`,
    share: one.share === undefined ? 'hidden' : `${(100 * Number(one.share)).toFixed(1)} %`,
    remarks: memberRemarks(one).join(', '),
  }));

/** Names the members whose changes the last round of the best weights lacks. The status has causes only for the run as a whole. */
export function bestRoundLines({
  best,
  members = [],
}: Partial<Pick<ShownRounds, 'best' | 'members'>>): readonly string[] {
  if (best === undefined || best.round === 0 || best.without.length === 0) return [];
  const lacks = `The best weights are those of round ${best.round}, which added no change of ${best.without.join(' or ')}.`;
  const causes = members.flatMap(({ name, lowered }) =>
    lowered && best.without.includes(name)
      ? `The share of ${name} was lowered for harm in ${roundsText(lowered)}, and at the share 0 a change is left out.`
      : [],
  );
  return [[lacks, ...causes].join(' ')];
}

/** Such as `12 rounds, final`. */
export function commonRoundsText(rounds: ShownRounds): string {
  const { round, final, summed } = rounds;
  const ofSum = summed && ` with a secure sum${summed.rows === undefined ? '' : ` over ${summed.rows} training rows`}`;
  const end = summed?.stoppedForHarm ? ', stopped for harm' : final && ', final';
  const done = `${roundsText(round)}${ofSum ?? ''}${end || ''}`;
  const awaited = awaitedMembersText(rounds);
  return awaited === undefined ? done : `${done}. ${awaited}`;
}

export const STOPPED_FOR_HARM =
  `The run was stopped, since ${MAX_HARMFUL_ROUNDS} results in a row did harm at a majority of the owners. The secure sum hides whose change caused that. ` +
  'Compare labels, units and code with the other owners, and check whether the learning rate is too high. ' +
  'Then agree on another run, with --set for each setting that is to change: murmur network experiment --fresh';

/** Undefined unless some owners have ended a run with a secure sum. */
export const endedByText = ({ summed }: Pick<ShownRounds, 'summed'>): string | undefined =>
  summed?.endedBy?.length
    ? `The run has ended for all, since ${summed.endedBy.join(' and ')} had nothing left to train, as at the end of a privacy budget, or told no number of rows while others did. A secure sum needs the same of all owners.`
    : undefined;

/** The owners without which a secure sum has gone on. */
export const leftOutLines = ({ summed }: Pick<ShownRounds, 'summed'>): readonly string[] =>
  (summed?.leftOut ?? []).map(
    ({ name, rounds }) => `The others went on without ${name} in ${roundsText(rounds)}, since it was away.`,
  );

/** What has gone otherwise than planned in rounds with a secure sum. They quote other owners. */
export function summedWarnings(rounds: Pick<ShownRounds, 'summed'>): readonly string[] {
  const { harmful = 0, stoppedForHarm } = rounds.summed ?? {};
  const undone = `The result of ${roundsText(harmful)} was undone, since it did harm at a majority of the owners. The secure sum hides whose change caused that.`;
  return [
    stoppedForHarm ? STOPPED_FOR_HARM : harmful > 0 && undone,
    ...leftOutLines(rounds),
    endedByText(rounds),
  ].filter((one) => typeof one === 'string');
}

/** What the sums have told, for an overview. A stop for harm is left to the condition that reports it. */
export function summedLines(rounds: ShownRounds): readonly string[] {
  const { tested } = rounds.summed ?? {};
  const figures = Object.entries(tested?.metrics ?? {}).map(([name, value]) => {
    const alone = tested?.alone?.[name as SummedMetric];
    return `${metricLabel(name as SummedMetric)} ${rounded(value)}${alone === undefined ? '' : ` (alone ${rounded(alone)})`}`;
  });
  return [
    ...(figures.length === 0 ? [] : [`On the ${tested?.rows} test rows of all owners: ${figures.join(', ')}`]),
    ...summedWarnings(rounds).filter((one) => one !== STOPPED_FOR_HARM),
  ];
}

const rounded = (figure: string | undefined): number => Number(Number(figure).toPrecision(3));
