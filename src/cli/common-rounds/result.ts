/** What `train` and `network train` say at the end of common rounds. For other Models, all lists are empty. Pure. */
import {
  bestRoundLines,
  commonFigureName,
  isHigherBetter,
  MAX_LISTED_MEMBERS,
  type Model,
  parseMetrics,
  type ShownRounds,
  specOf,
  summedWarnings,
} from '../../api/index.ts';
import { plural } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { type Pooled, pooledOfSum } from '../network/report/pooling.ts';
import { metricText, metricValue } from '../render/metrics.ts';
import { candidateOf } from '../versions/stored.ts';
import type { Owners } from './owners.ts';

type Member = ShownRounds['members'][number];

/** A member is named if it has counted in less than this share of the rounds. */
const FEW_ROUNDS = 0.5;

/** The lines that owners can compare. They have nothing that depends on the rows of one of them. */
export function commonResultLines(model: Model): readonly string[] {
  const [rounds, best] = [model.status?.commonRounds, candidateOf(model)];
  if (rounds === undefined || best === undefined) return [];
  return [
    `The common result ${rounds.final ? 'is' : 'so far is'} version ${best.age}, CID ${best.cid}`,
    ...(rounds.final && rounds.best
      ? [printable(`It has the weights of round ${rounds.best.round}${figureText(model, rounds.best.loss)}.`)]
      : []),
    ...(rounds.summed?.rows === undefined
      ? []
      : [`All owners together have ${plural(rounds.summed.rows, 'training row')}.`]),
    ...(rounds.final ? pooledLines(pooledOfSum(rounds.summed?.tested, [], specOf(model))) : []),
  ];
}

/** `On the 250 test rows of all owners: accuracy 0.840 (0.789 to 0.880; alone 0.790)` */
export function pooledLines(pooled: readonly Pooled[]): readonly string[] {
  const figures = pooled.map(({ metric, together: { value, low, high }, alone }) => {
    const remarks = [
      ...(low === undefined ? [] : [`${metricValue(metric, low)} to ${metricValue(metric, high)}`]),
      ...(alone === undefined ? [] : [`alone ${metricValue(metric, alone.value)}`]),
    ];
    return `${metricText(metric, { [metric]: value })}${remarks.length === 0 ? '' : ` (${remarks.join('; ')})`}`;
  });
  const [first] = pooled;
  return first === undefined ? [] : [`On the ${plural(first.rows, 'test row')} of all owners: ${figures.join(', ')}`];
}

const figureText = ({ spec }: Model, figure: string | undefined): string =>
  figure === undefined
    ? ''
    : `, whose ${commonFigureName(spec)} is ${figure} in the mean of the sites, by their shares`;

/** The listed members, and those of `expected` that have never taken part. A full list may have left out others too. */
export function withAbsent({ members }: ShownRounds, expected: readonly string[]): Member[] {
  if (members.length >= MAX_LISTED_MEMBERS) return members;
  const absent = expected.filter((name) => !members.some((one) => one.name === name));
  return [...members, ...absent.map((name) => ({ name, rounds: 0, share: '0' }))];
}

/** Names whoever has not counted fully, and says if the result does not suit our rows. */
export function commonRoundsWarnings(model: Model, owners: Owners | undefined): readonly string[] {
  const { commonRounds: rounds, code } = model.status ?? {};
  if (rounds === undefined) return [];
  const members = rounds.summed === undefined ? withAbsent(rounds, owners?.all ?? code?.leftOut ?? []) : [];
  const isOfStart = rounds.best?.round === 0 && rounds.round > 0;
  const without = rounds.best?.without ?? [];
  const lacking = members.flatMap((one) => (one.rounds > 0 && without.includes(one.name) ? one.name : []));
  const own = members.find(({ name }) => name === owners?.own);
  return [
    ...summedWarnings(rounds),
    ...(isOfStart ? ['No round has improved on the weights with which this run began, so they stay the best.'] : []),
    ...(rounds.optimizerBeganAgain === undefined
      ? []
      : [
          `The server optimizer began with new moments in round ${rounds.optimizerBeganAgain}, as it does when no validator has the earlier ones. So the result is not that of one unbroken run.`,
        ]),
    ...members.flatMap((one) =>
      memberWarnings(one === own ? { ...one, name: `${one.name} (you)` } : one, rounds.round),
    ),
    ...bestRoundLines({ members, best: rounds.best && { ...rounds.best, without: lacking } }),
    ...(own !== undefined && own.lowered === undefined && hasMissedMost(own, rounds.round)
      ? [`More rounds are needed for your rows to count. ${moreRoundsAdvice(model)}`]
      : []),
    ...(owners === undefined ? [] : misfitWarnings(model)),
    ...(rounds.slowExchange ? [`Sending the weights took most of each round. ${fewBitsAdvice(model, owners)}`] : []),
  ].map(printable);
}

const hasMissedMost = ({ rounds, refused = 0 }: Member, all: number): boolean => rounds + refused < FEW_ROUNDS * all;

function memberWarnings(member: Member, all: number): readonly string[] {
  const { name, rounds, share, limited, lowered, shortened, refused } = member;
  const ofAll = `of ${plural(all, 'round')}`;
  return [
    hasMissedMost(member, all) && `${name} has counted in ${rounds === 0 ? 'none' : `only ${rounds}`} ${ofAll}.`,
    lowered &&
      `The share of ${name} was lowered in ${lowered} ${ofAll}, since its changes kept doing harm on the rows of the others. Compare labels and units with that site. If you trust all members, set learning.clip: none`,
    shortened &&
      `The change of ${name} was shortened in ${shortened} ${ofAll}, since it was far longer than the others, and raised their losses. If you trust all members, set learning.clip: none.`,
    refused &&
      `The weights of ${name} were refused in ${refused} ${ofAll}, since they had numbers that are not finite.`,
    limited &&
      `${name} has a share of ${share}. Its rows would give it more, but learning.commonRounds.maxShare limits it, and the rest goes to the others, however small.`,
  ].filter((one) => typeof one === 'string');
}

function fewBitsAdvice({ metadata, spec }: Model, owners: Owners | undefined): string {
  const way =
    owners === undefined
      ? spec.code?.upload === undefined
        ? 'set learning.compression.bits: 8'
        : 'add --bits 8'
      : `propose: murmur network experiment --from ${metadata.name} --set learning.compression.bits=8`;
  return `To send about a quarter of the bytes, ${way}`;
}

function moreRoundsAdvice({ metadata, spec, status }: Model): string {
  if (!status?.commonRounds?.final) return 'The result is not final yet.';
  if (spec.learning.privacy !== undefined) return 'Once the privacy budget is spent, that takes a new Model.';
  // A built-in model has stopped early, and would go on from weights that have been fitted to the others.
  const flags = spec.code === undefined ? '--fresh' : `--set code.rounds=${2 * status.commonRounds.round}`;
  return `Propose them to all owners: murmur network experiment --from ${metadata.name} ${flags}`;
}

/** Says so if the best version does worse on this owner's rows than no model, by more than chance explains. */
export function misfitWarnings(model: Model): readonly string[] {
  const best = candidateOf(model);
  const metrics = parseMetrics(best?.metrics ?? model.status?.bestVersion?.metrics);
  const comparisons = [
    // Where all rows have one class, the baseline is perfect and says nothing.
    ...(best?.lead === undefined || (isHigherBetter(best.lead.metric) && Number(best.lead.baseline) === 1)
      ? []
      : [best.lead]),
    { metric: 'auc', value: metrics.auc, baseline: 0.5 } as const,
    // R² compares with the mean of the test rows themselves, which few rows make hard to beat.
    ...(best?.lead === undefined ? [{ metric: 'r2', value: metrics.r2, baseline: 0 } as const] : []),
  ].map(({ metric, value, baseline }) => ({ metric, value: Number(value ?? baseline), baseline: Number(baseline) }));
  // About two standard errors: of a share or an AUC, and relative to a loss.
  const chance = 1 / Math.sqrt(model.status?.heldOut?.testRows ?? Number.POSITIVE_INFINITY);
  const worse = comparisons.find(({ metric, value, baseline }) =>
    isHigherBetter(metric)
      ? value < baseline - (metric === 'r2' ? 3 : 1.2) * chance
      : value > baseline * (1 + 2 * chance),
  );
  if (worse === undefined) return [];
  const { metric, value, baseline } = worse;
  return [
    `The common model is bad on your rows: ${metricText(metric, { [metric]: value })}, against ${metricValue(metric, baseline)} without training. ` +
      'Your cases may differ from those of the others, as in how frequent each label is. Or your labels or units mean something else.',
  ];
}
