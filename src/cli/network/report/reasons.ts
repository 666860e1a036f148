/** Why a figure of a site, or of all together, is absent or needs care. Pure. */
import { hasCommonRounds, hasOwnProbe, type MetricName, splitWayOf, weighsByRows } from '../../../api/index.ts';
import type { SiteResult } from './format.ts';
import { canBePooled, findsGroups } from './pooling.ts';
import type { StudiedModel } from './study.ts';

type Model = Pick<StudiedModel, 'spec' | 'result' | 'measured' | 'sites' | 'pooled' | 'isSummed'>;

const NOTHING = 'This owner has told no results. It was away, or has not measured any yet.';

/** Undefined if the figures are those of the version that the report shows. */
export function versionReason(
  { result: shown }: Model,
  result: SiteResult | undefined,
  hasLeft = false,
): string | undefined {
  if (result === undefined) return hasLeft ? 'This owner has left, and this site has no results of it.' : NOTHING;
  if (result.version === undefined)
    return 'These figures are of weights in training, and not of a certified version. The site has an older release (0.5.0 or earlier), or had not measured a version yet.';
  return result.version.cid === shown?.cid ? undefined : 'These figures are of another version than the one above.';
}

export function rowsReason({ spec, measured, isSummed }: Model): string {
  if (spec?.code !== undefined)
    return "The owners' own code measures these figures, and tells neither test rows nor intervals.";
  if (isSummed) return 'This site could not measure the version when the report was written.';
  if (spec?.learning.privacy !== undefined)
    return 'With differential privacy, owners share neither numbers of rows nor intervals.';
  if (spec === undefined || !hasCommonRounds(spec))
    return 'Without common rounds, owners share neither numbers of test rows nor intervals.';
  if (!weighsByRows(spec))
    return 'The agreement keeps the numbers of rows from other owners, and intervals would reveal them.';
  return measured?.isFinished
    ? 'The number of test rows and the intervals of this site had not arrived.'
    : 'Owners share their numbers of test rows and their intervals only when the run has finished.';
}

/** About the figure of the common model. Undefined if it and its interval are there, or another reason covers that. */
export function togetherReason(result: SiteResult | undefined, metric: MetricName): string | undefined {
  if (result === undefined) return undefined;
  if (result.metrics[metric] === undefined)
    return metric === 'auc' && result.metrics.accuracy !== undefined
      ? 'The test rows of this site have only one class, so there is no AUC.'
      : 'This metric is not defined on the test rows of this site, or was not told.';
  if (result.rows === undefined || result.intervals?.[metric] !== undefined) return undefined;
  return 'No interval is known. Owners share those of accuracy, AUC, R², perplexity and loss, if their test rows give one.';
}

export function aloneReason({ spec }: Model, result: SiteResult | undefined, metric: MetricName): string | undefined {
  if (result === undefined) return undefined;
  if (result.alone?.metrics[metric] !== undefined)
    return result.alone.isFinished
      ? undefined
      : 'Training alone may not have been finished, so this figure may be too poor.';
  if (result.alone !== undefined) return togetherReason({ metrics: result.alone.metrics }, metric);
  if (spec?.code !== undefined) return "No model is trained alone with the owners' own code.";
  return spec?.learning.privacy === undefined
    ? 'This site has trained no model alone (learning.baseline), or has no figures of it yet.'
    : 'With differential privacy, no model is trained alone, since its figures would come from training without noise.';
}

/** What to say in the row of all sites. */
export function pooledReason({ spec, pooled, sites, isSummed }: Model, metric: MetricName): string | undefined {
  if (spec?.code !== undefined)
    return "Nothing is pooled, since it is not known how the owners' code measures, or on how many rows.";
  if (!hasOwnProbe(spec?.data)) return 'Nothing is pooled, since all sites measure on the same shared test rows.';
  if (metric === 'auc')
    return "An AUC of all rows compares rows of different sites, and so needs each row's score, which no site shares. A mean of the sites' AUCs would be another quantity.";
  if (!canBePooled(metric)) return 'This metric of all rows does not follow from those of the sites.';
  const found = pooled.find((one) => one.metric === metric);
  if (found === undefined && isSummed)
    return 'The sites add up their figures once the run has ended, if each has test rows. This report has no such sum.';
  if (found === undefined)
    return 'Pooling needs the figures of this version and the numbers of test rows from at least two sites.';
  const left = sites.flatMap(({ owner }) => (found.owners.includes(owner) ? [] : owner));
  const isDependent = !findsGroups(spec) && splitWayOf(spec?.data?.split)?.column !== undefined;
  const noInterval = isDependent
    ? 'There is no interval, since rows of one group or period are not independent.'
    : 'The sites share too little for an interval.';
  return [
    `Pooled as ${found.method}.`,
    ...(isSummed
      ? [
          'All seats have signed this sum, as the signers of the last version have checked. That does not prove that what each has added is true.',
        ]
      : []),
    found.together.low === undefined
      ? noInterval
      : `The interval is Wilson's${findsGroups(spec) ? ', widened as far as those of the sites show that rows depend on each other' : ''}. It is about these sites, and not about a new one.`,
    found.alone === undefined
      ? 'Training alone is pooled only if all these sites have finished it.'
      : "For training alone, each site's own model counts on its own rows.",
    ...(left.length === 0 ? [] : [`Left out: ${left.join(', ')}.`]),
  ].join(' ');
}
