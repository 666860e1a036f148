import type { Case } from './verdict.table.ts';

const pretrained = { hub: 'birds/songs' };
const whole = { task: 'generation', architecture: { pretrained } };
const served = { ...whole, pipeline: { stages: 3 } };
const source = { configMap: { name: 'chats' } };
const trained = { ...served, architecture: { pretrained: { ...pretrained, lora: { rank: 8 } } }, data: { source } };
const shard = { modelRef: { name: 'songs' }, index: 0, of: 2, layers: { from: 0, to: 10 } };

const model = (title: string, spec: object, says?: string): Case => ({
  ...{ title, kind: 'Model', spec },
  ...(says === undefined ? {} : { says }),
});
const stages = (value: unknown, says?: string): Case =>
  model(`with ${JSON.stringify(value)} stages`, { ...whole, pipeline: { stages: value } }, says);

/** Models with `pipeline`, and their shards. */
export const PIPELINE_CASES: readonly Case[] = [
  model('with an empty pipeline', { ...whole, pipeline: {} }),
  ...[1, 64, 'auto'].map((value) => stages(value)),
  ...[0, 65, '3', 'many'].map((value) => stages(value, 'pipeline.stages must be a number from 1 to 64, or auto')),
  model('that trains through a split pipeline', { ...trained, pipeline: { split: true } }),
  model('that embeds through a pipeline', { ...served, task: 'embedding' }),
  model(
    'with a pipeline, but without a transformer',
    { data: { source: { builtin: 'digits' } }, pipeline: {} },
    'pipeline needs a transformer',
  ),
  model(
    'that trains an encoder through a pipeline',
    { ...trained, task: 'classification', data: { source, text: ['text'] } },
    'pipeline trains only task: generation',
  ),
  model(
    'with a pipeline and privacy',
    { ...trained, data: { source, partition: 'own' }, learning: { privacy: { epsilon: '3' } } },
    'whose stages see the activations of single rows',
  ),
  model('with a pipeline and audits', { ...trained, learning: { audit: {} } }, 'no validator can repeat a step alone'),
  model(
    'with a pipeline and receipts',
    { ...served, serving: { receipts: 'always' } },
    'serving.receipts cannot be always with pipeline',
  ),
  { ...model('that gets a pipeline', served, 'pipeline cannot be changed'), before: whole },
  { ...model('that loses its pipeline', whole, 'pipeline cannot be changed'), before: served },
  { ...stages(4, 'pipeline cannot be changed'), before: served },
  { ...model('with a pipeline that gets more holders', { ...served, shards: { replicas: 2 } }), before: served },
  { title: 'with layers', kind: 'ModelShard', spec: shard },
  {
    ...{ title: 'with other layers', kind: 'ModelShard', before: shard, says: 'layers cannot be changed' },
    spec: { ...shard, layers: { from: 0, to: 11 } },
  },
];
