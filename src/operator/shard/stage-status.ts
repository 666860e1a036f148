/** What the status of a shard says of its stage. Pure. */
import { type ModelShardStatus, modelUid } from '../../api/index.ts';
import { layersText, sameLayers } from '../../ml/pipeline/index.ts';
import type { Report, StageReport } from '../../network/overlay/index.ts';
import type { Model, ModelShard } from '../kinds.ts';
import type { Holder } from '../objects/shard.ts';
import type { Copy } from './holders.ts';

const MAX_NAMED = 4;

/** The stage of a shard in a validator's report; undefined unless it is loaded there. */
export function reportedStage(
  { models }: Report,
  { spec: { layers } }: ModelShard,
  model: Model,
): StageReport | undefined {
  const stages = models.find(({ uid }) => uid === modelUid(model))?.stages;
  return layers && stages?.find((stage) => sameLayers(stage, layers));
}

export function stageStatus(
  { spec: { layers } }: ModelShard,
  holders: readonly Holder[],
  copies: ReadonlyMap<string, Copy>,
): Pick<ModelShardStatus, 'stage'> {
  if (layers === undefined) return {};
  const running = holders.flatMap(({ node }) => {
    const copy = copies.get(node);
    return copy?.live === true && copy.isLoaded === true ? [{ ...copy, node }] : [];
  });
  const times = running.flatMap(({ milliseconds }) => milliseconds ?? []);
  const mean = times.reduce((sum, time) => sum + time, 0) / times.length;
  const time = times.length === 0 ? undefined : String(Number(mean.toPrecision(2)));
  const names = running.map(({ node }) => node);
  const named = names.length > MAX_NAMED ? `${names.length} validators` : names.join(',') || 'no holder';
  const summary = `${layersText(layers)} on ${named}${time === undefined ? '' : `, ${time} ms per token`}`;
  return { stage: { loadedBy: names, ...(time && { millisecondsPerToken: time }), summary } };
}
