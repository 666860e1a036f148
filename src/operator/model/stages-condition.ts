import { findCondition, modelUid, REASONS } from '../../api/index.ts';
import { layersText, sameLayers } from '../../ml/pipeline/index.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';
import { isFresh, modelReport } from '../reports/received-report.ts';
import { shardCountOf } from './division.ts';
import type { Findings } from './findings.ts';

/** Condition Serving of a Model with a pipeline while a stage has no holder. */
export function missingStage({ model, shards, learners, pretrained, now }: Findings): DesiredCondition | undefined {
  if (model.spec.pipeline === undefined) return undefined;
  const stages = shards.flatMap((shard) => (shard.spec.layers ? [{ shard, layers: shard.spec.layers }] : []));
  if (pretrained?.base === undefined || stages.length < shardCountOf(model, shards))
    return falseCondition('Serving', REASONS.Pending, 'The stages of the model are not placed yet.');
  // A validator that is leaving or distrusted still answers. The last report of a pod that is gone stays fresh for a while.
  const loaded = learners.flatMap(({ received, isOutOfService }) =>
    !isOutOfService && isFresh(received, now) ? (modelReport(received, modelUid(model))?.stages ?? []) : [],
  );
  const missing = stages
    .filter(({ layers }) => !loaded.some((one) => sameLayers(one, layers)))
    .sort((a, b) => a.layers.from - b.layers.from)[0];
  if (missing === undefined) return undefined;
  const { shard, layers } = missing;
  const name = `Stage ${shard.spec.index} (${layersText(layers)})`;
  const ready = findCondition(shard, 'Ready');
  if (ready?.reason === REASONS.InsufficientMemory && (shard.status?.holders ?? []).length === 0)
    return falseCondition('Serving', REASONS.InsufficientMemory, `${name} has no holder. ${ready.message}`);
  const before = findCondition(model, 'Serving');
  const hasServed = before?.status === 'True' || before?.reason === REASONS.StageUnavailable;
  if (!hasServed) return falseCondition('Serving', REASONS.Pending, `${name} is being loaded.`);
  return falseCondition(
    'Serving',
    REASONS.StageUnavailable,
    `${name} has no running holder, so the model cannot answer. See kubectl describe ms ${shard.metadata.name}, and repair its validators or add others.`,
  );
}
