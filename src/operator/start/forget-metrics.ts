import { aborted } from '../../lib/base/index.ts';
import type { Caches, Existing, Kind, KubeObject } from '../../lib/kube/index.ts';
import type { OperatorMetrics } from '../context/metrics.ts';
import { Model, ModelShard, ValidatorFleet, ValidatorNode } from '../kinds.ts';

/** While this process leads, removes the metrics of deleted objects. When it no longer leads, removes all of them. */
export async function forgetMetrics(caches: Caches, metrics: OperatorMetrics, term: AbortSignal): Promise<void> {
  const undo: (() => void)[] = [];
  const whenGone = <T extends KubeObject>(kind: Kind<T>, forget: (object: Existing<T>) => void): void => {
    const stop = caches.of(kind).subscribe((change) => {
      if (change.type === 'deleted') forget(change.object);
    });
    undo.push(stop);
  };
  whenGone(ValidatorNode, ({ metadata, spec }) => {
    metrics.forgetNode(metadata.namespace ?? '', spec.network, metadata.name);
  });
  whenGone(Model, (model) => metrics.forgetModel(model));
  whenGone(ModelShard, (shard) => metrics.forgetShard(shard));
  whenGone(ValidatorFleet, (fleet) => metrics.forgetFleet(fleet));
  await aborted(term);
  for (const stop of undo) stop();
  metrics.gauges.reset();
}
