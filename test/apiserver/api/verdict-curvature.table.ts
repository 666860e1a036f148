import type { Case } from './verdict.table.ts';

const source = { builtin: 'digits' };
const clip = 'curvature';

const withCurvature = (title: string, spec: object, says?: string): Case => ({
  title: `with clip: curvature ${title}`,
  kind: 'Model',
  spec: { data: { source, partition: 'byLabel' }, learning: { clip }, ...spec },
  ...(says && { says }),
});

export const CURVATURE_CASES: readonly Case[] = [
  withCurvature('and parts by label', {}),
  withCurvature('and own rows', { data: { source, partition: 'own' } }),
  withCurvature('and equal parts', { data: { source } }, 'unless data.partition is byLabel or own'),
  withCurvature('and an aggregator', { learning: { clip, strategy: 'federated' } }, 'compares whole models'),
  withCurvature('and partitions', { learning: { clip, compression: { partitions: 2 } } }, 'compares whole models'),
];
