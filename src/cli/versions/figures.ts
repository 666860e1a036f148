/** Describes versions and the verdict of the gate in sentences. Pure. */
import {
  findCondition,
  isHigherBetter,
  isServed,
  MODEL_CONDITIONS,
  type Model,
  mainMetricOf,
  metricLabel,
  parseMetrics,
  REASONS,
  type StoredVersionStatus,
} from '../../api/index.ts';
import { printable } from '../../client/pod/exchange.ts';
import { defined } from '../../lib/base/index.ts';
import { metricText, metricValue } from '../render/metrics.ts';
import { storedVersionNamed } from './stored.ts';

/** `700 (accuracy 0.860, from march.csv)`. */
export function versionText(model: Model, version: Pick<StoredVersionStatus, 'cid' | 'age' | 'metrics'>): string {
  const stored = storedVersionNamed(model, version.cid);
  const [metric, metrics] = [mainMetricOf(model.spec), parseMetrics(stored?.metrics ?? version.metrics)];
  const details = [
    ...(metrics[metric] === undefined ? [] : [metricText(metric, metrics, model.status?.classes)]),
    ...(stored?.data?.name === undefined ? [] : [`from ${printable(stored.data.name)}`]),
  ];
  return details.length === 0 ? String(version.age) : `${version.age} (${details.join(', ')})`;
}

/** `status.heldBack` for `-o json`, with numbers in place of texts, and the reason of condition Promoted. */
export function heldBackJson(model: Model): object | undefined {
  const { heldBack } = model.status ?? {};
  if (heldBack === undefined) return undefined;
  const { cid, age, comparison, reversed } = heldBack;
  return defined({
    cid,
    age,
    reason: findCondition(model, MODEL_CONDITIONS.Promoted)?.reason,
    comparison: comparison && {
      metric: comparison.metric,
      value: Number(comparison.value),
      baseline: Number(comparison.baseline),
      needed: Number(comparison.needed),
      served: { value: Number(comparison.served.value), baseline: Number(comparison.served.baseline) },
    },
    reversed: reversed && { ...reversed, value: Number(reversed.value), baseline: Number(reversed.baseline) },
  });
}

/** Says why the new version does not answer, and which one does. Empty if no version is held back. */
export function heldBackText(model: Model): readonly string[] {
  const { heldBack, servedVersion } = model.status ?? {};
  if (heldBack === undefined) return [];
  const { age, comparison, reversed } = heldBack;
  const verdict = `Version ${age} ${verdictText(model)}.`;
  const isCode = model.spec.code !== undefined;
  const answers = !isServed(model)
    ? stillPulledText(servedVersion)
    : `${stillAnswersText(servedVersion)}${whenText(model)}`;
  if (reversed !== undefined) {
    const [value, baseline] = [reversed.value, reversed.baseline].map((text) =>
      metricValue(reversed.metric, Number(text)),
    );
    return [
      `${verdict} The labels of its data seem to be reversed.`,
      `${answers}. On the new test rows, its balanced accuracy is ${value}, where guessing has ${baseline}.`,
    ];
  }
  if (comparison === undefined) return [verdict, `${answers}.`];
  const { metric, value, baseline, needed, served } = comparison;
  const shown = (text: string): string => metricValue(metric, Number(text));
  const limit = `${isHigherBetter(metric) ? 'at least' : 'at most'} ${shown(needed)}`;
  return [
    `${verdict} Its ${metricLabel(metric, model.status?.classes)} is ${shown(value)} (baseline ${shown(baseline)}), and the gate asks for ${limit}.`,
    `${answers}. It had ${shown(served.value)} (baseline ${shown(served.baseline)}) ${isCode ? 'with its own code' : 'on its own data'}.`,
  ];
}

/** Follows "Version 500 answers" while no pod runs that could. */
export function whenText(model: Model): string {
  const { reason } = findCondition(model, MODEL_CONDITIONS.Serving) ?? {};
  if (reason === REASONS.Asleep) return ' once the pods are awake';
  return reason === REASONS.ScaledToZero ? ' once the pods run again' : '';
}

type Numbered = Pick<StoredVersionStatus, 'age'> | undefined;

const stillAnswersText = (served: Numbered): string =>
  served === undefined ? 'No version answers' : `Version ${served.age} still answers`;

const stillPulledText = (served: Numbered): string =>
  `murmur pull still downloads ${served === undefined ? 'the earlier version' : `version ${served.age}`}`;

function verdictText(model: Model): string {
  const promoted = findCondition(model, MODEL_CONDITIONS.Promoted);
  if (promoted?.status !== 'False') return 'is being compared with the served version';
  if (model.status?.heldBack?.comparison === undefined && model.spec.serving?.gate?.promotion !== 'Manual')
    return 'is held back, since it cannot be compared with the served version';
  return promoted.reason === REASONS.HeldBack ? 'is held back' : 'waits for a promotion';
}
