/** What validators have of the stages of pipelines on their volumes. Pure. */
import type { Model, ModelShard, ValidatorNode } from '../kinds.ts';
import type { ReceivedReport } from '../reports/received-report.ts';
import { partOf, reportedChunks } from './parts.ts';
import { baseOf, convertedBytesOf } from './sizes.ts';

interface Network {
  readonly models: readonly Model[];
  readonly shards: readonly ModelShard[];
  readonly nodes: readonly ValidatorNode[];
  readonly received: (node: string) => ReceivedReport | undefined;
}

/** The validators that have a third of a stage's chunks or more, for example from their share of the download. */
export function nearStage(
  { nodes, received }: Network,
  shard: ModelShard,
  model: Model,
): readonly string[] | undefined {
  const base = baseOf(model);
  if (base === undefined || shard.spec.layers === undefined) return undefined;
  return nodes.flatMap(({ metadata: { name } }) => {
    const report = received(name)?.report;
    return report && 3 * reportedChunks(report, shard, base) >= partOf(shard, base).chunks ? name : [];
  });
}

/** The converted weights of a validator's stages. They are missing in the room that it reports, and the plan reserves them again. */
export const convertedOn = ({ shards, models }: Network, node: string): number =>
  shards.reduce((sum, shard) => {
    if (!shard.spec.layers || !shard.status?.holders?.some((holder) => holder.node === node)) return sum;
    const model = models.find(({ metadata }) => metadata.name === shard.spec.modelRef.name);
    return sum + (model === undefined ? 0 : convertedBytesOf(shard, model));
  }, 0);
