/** `status.heldBack` and condition Promoted: what the trainers have decided at `serving.gate`. The operator decides nothing. Pure. See ADR 97. */
import {
  findCondition,
  formatMeasurement,
  isServed,
  type MetricName,
  type ModelStatus,
  REASONS,
  type ServingPolicy,
  shortCid,
} from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { Model } from '../kinds.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import { type FindMajority, majorityAmong, medianOf } from './majority.ts';
import { medianLead } from './version-details.ts';
import { isScaledToZero, type ModelWorld, recentReports } from './world.ts';

type HeldBack = NonNullable<ModelStatus['heldBack']>;

export interface GateOptions {
  readonly policy: ServingPolicy;
  readonly newest: ModelStatus['version'];
  readonly servedVersion: ModelStatus['servedVersion'];
  readonly isDataChanged: boolean;
  readonly stalePromotion: number | undefined;
}

export interface GateStatus {
  readonly heldBack?: HeldBack | undefined;
  readonly promoted?: DesiredCondition;
}

const METRIC_WORDS: Readonly<Partial<Record<MetricName, string>>> = { balancedAccuracy: 'balanced accuracy', r2: 'R²' };

const open = (message: string): DesiredCondition => trueCondition('Promoted', REASONS.Reconciled, message);
const undecided = (message: string): DesiredCondition => unknownCondition('Promoted', REASONS.InProgress, message);

export function gateStatus(world: ModelWorld, options: GateOptions): GateStatus {
  const { model } = world;
  const { policy, newest, isDataChanged } = options;
  if (effectiveSpec(model).serving?.gate === undefined) return {};
  if (policy.kind === 'pinned') {
    const message = `serving.version pins version ${model.spec.serving?.version}, so the gate has no say. It applies again with serving.version best.`;
    return { promoted: open(message) };
  }
  const nothingHeld = open(`No version is held back.${aboutStaleNumber(options)}`);
  if (newest === undefined) return { promoted: nothingHeld };
  // The gate is part of `serving`, so only reports about this very generation count.
  const reports = recentReports(world).filter(
    ({ report }) => (report.generation ?? 0) >= (model.metadata.generation ?? 0),
  );
  const majority = majorityAmong(world, reports);
  // A verdict on an earlier spec must not look like one on the present spec, which may have promoted the version.
  const verdict = findCondition(model, 'Promoted');
  const isCurrent = verdict !== undefined && verdict.observedGeneration === model.metadata.generation && !isDataChanged;
  const stance = majority((report) => stanceOf(report, isCurrent && verdict.status === 'True'))?.claim;
  if (stance === 'open') return { promoted: nothingHeld };
  if (stance === 'data') return { promoted: undecided('Trainers are reading the data.') };
  if (stance === 'version') return { promoted: undecided('No version of the new data is certified yet.') };
  const before = model.status?.heldBack;
  const recorded = before !== undefined && before.age <= newest.age ? before : undefined;
  const heldBack = stance && heldBackOf(majority, recorded);
  if (heldBack !== undefined) return { heldBack, promoted: heldCondition(model, heldBack, majority, options) };
  const isKept = recorded === before && (isCurrent || (isScaledToZero(world) && recorded !== undefined));
  return {
    heldBack: recorded,
    promoted: isKept
      ? unchangedCondition(model, 'Promoted')
      : undecided('Trainers with more than half of the stake have not yet said whether they hold a version back.'),
  };
}

/** @param isOpen whether the present spec and data have passed. A trainer that reads its data again has only restarted then */
function stanceOf(
  { approves, heldBack, awaits }: ModelReport,
  isOpen: boolean,
): 'open' | 'holding' | ModelReport['awaits'] {
  if (approves === undefined) return undefined;
  if (heldBack !== undefined) return 'holding';
  return awaits === undefined || (awaits === 'data' && isOpen) ? 'open' : awaits;
}

/** While training finds better versions, trainers can name different ones for a moment. Then the recorded one stays. */
function heldBackOf(majority: FindMajority, recorded: HeldBack | undefined): HeldBack | undefined {
  const version = majority(({ heldBack }) => heldBack && { cid: heldBack.cid, age: heldBack.age })?.claim;
  if (version === undefined) return recorded;
  const reversed = medianLead(majority, ({ heldBack }) => heldBack?.reversed);
  return { ...version, short: shortCid(version.cid), ...defined({ comparison: comparisonOf(majority), reversed }) };
}

/** Each figure is the median by stake, since trainers may have test rows of their own. */
function comparisonOf(majority: FindMajority): HeldBack['comparison'] {
  const served = medianLead(majority, ({ heldBack }) => heldBack?.comparison?.served);
  const { reports = [] } = majority(({ heldBack }) => heldBack?.comparison?.served.metric) ?? {};
  const [value, baseline, needed] = (['value', 'baseline', 'needed'] as const).map((field) =>
    formatMeasurement(medianOf(reports, ({ report }) => report.heldBack?.comparison?.[field])),
  );
  if (served === undefined || value === undefined || baseline === undefined || needed === undefined) return undefined;
  return { metric: served.metric, value, baseline, needed, served };
}

function heldCondition(
  model: Model,
  { age, comparison, reversed }: HeldBack,
  majority: FindMajority,
  options: GateOptions,
): DesiredCondition {
  const { servedVersion } = options;
  const state = majority(({ heldBack }) => heldBack?.state)?.claim;
  const isMeasured =
    majority(({ heldBack }) => (heldBack && heldBack.state !== 'measuring') || undefined) !== undefined;
  const approvedAge = majority(({ heldBack }) => heldBack?.approved.age)?.claim ?? servedVersion?.age;
  const approved = approvedAge === undefined ? 'the served version' : `version ${approvedAge}`;
  const [still, changed] = [isServed(model) ? 'still answers' : 'is still pulled', model.spec.code ? 'code' : 'data'];
  const answers = servedVersion === undefined ? '' : ` Version ${servedVersion.age} ${still}.`;
  if (!isMeasured) return undecided(`Trainers are measuring version ${age}.${answers}`);
  if (state === 'passed') return undecided(`Version ${age} has passed the gate, and is about to answer.`);

  const cause = reversed ? reversalText(reversed, approved) : comparison && figuresOf(comparison, approved);
  const figures = cause === undefined ? '' : `: ${cause}`;
  const rest = `${answers}${aboutStaleNumber(options) || aboutPastNumber(model)}`;
  const promote = `murmur promote ${model.metadata.name} -n ${model.metadata.namespace}`;
  const anyway = `Check the new ${changed}, or serve it anyway: ${promote}`;
  if (state === 'worse')
    return falseCondition('Promoted', REASONS.HeldBack, `Version ${age} is held back${figures}.${rest} ${anyway}`);
  if (state === 'incomparable') {
    const why = `it cannot be compared with ${approved}, whose data were replaced before it was measured`;
    const message = `Version ${age} waits for a promotion: ${why}.${rest} To serve it: ${promote}`;
    return falseCondition('Promoted', REASONS.PromotionRequired, message);
  }
  if (model.spec.serving?.gate?.promotion === 'Manual') {
    const message = `Version ${age} waits for a promotion, since serving.gate.promotion is Manual${figures}.${rest} To serve it: ${promote}`;
    return falseCondition('Promoted', REASONS.PromotionRequired, message);
  }
  const message = `Version ${age} is held back, since the trainers that let it pass have no majority of the stake${figures}.${rest} ${anyway}`;
  return falseCondition('Promoted', REASONS.HeldBack, message);
}

function figuresOf(
  { metric, value, baseline, needed, served }: NonNullable<HeldBack['comparison']>,
  approved: string,
): string {
  const limit = metric === 'loss' ? `at most ${needed}` : needed;
  return (
    `its ${METRIC_WORDS[metric] ?? metric} is ${value}, where the trivial baseline has ${baseline}. ` +
    `It needs ${limit}, since ${approved} has ${served.value} against ${served.baseline}`
  );
}

const reversalText = ({ value, baseline }: NonNullable<HeldBack['reversed']>, approved: string): string =>
  `the labels seem to be reversed. On the new test rows, ${approved} has a balanced accuracy of ${value}, where guessing has ${baseline}`;

function aboutStaleNumber({ stalePromotion: stale, newest }: GateOptions): string {
  if (stale === undefined) return '';
  const why =
    stale > (newest?.age ?? 0)
      ? 'no version has this number yet'
      : 'it was set before the present versions reached this number';
  return ` serving.gate.promoted is ${stale}, but ${why}. It lets no version pass, so remove it.`;
}

function aboutPastNumber({ spec }: Model): string {
  const promoted = spec.serving?.gate?.promoted;
  if (promoted === undefined) return '';
  return ` serving.gate.promoted has no effect, since version ${promoted} is from before the last change.`;
}
