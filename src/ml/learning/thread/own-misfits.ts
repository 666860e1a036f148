import { hasOwnProbe } from '../../../api/index.ts';
import { misfitsOf } from '../../data/index.ts';
import { vocabularyOf } from '../model/topology.ts';
import type { Prepared } from './prepared.ts';

/** See Learner.misfits. */
export function ownMisfitsOf(
  options: Pick<Prepared['options'], 'model'>,
  tables: Prepared['tables'],
  isNonNegative: boolean,
): readonly string[] {
  const { data, architecture, task } = options.model.spec;
  const [own, reference] = hasOwnProbe(data) ? [tables.shared] : [tables.own, tables.shared];
  if (own === undefined) return [];
  return misfitsOf({
    own,
    reference,
    schema: data.schema,
    scale: tables.scale,
    hasQuantities: architecture.pretrained === undefined && vocabularyOf(architecture) === undefined,
    isRegression: task === 'regression',
    isNonNegative,
  });
}
