import type { Case } from './verdict.table.ts';

const data = { source: { builtin: 'digits' } };
const common = { data, learning: { commonRounds: {} } };

const withRounds = (title: string, learning: object, says?: string): Case => ({
  title: `with common rounds ${title}`,
  kind: 'Model',
  spec: { data, learning: { ...common.learning, ...learning } },
  ...(says && { says }),
});

export const COMMON_ROUNDS_CASES: readonly Case[] = [
  withRounds('and nothing else', {}),
  withRounds('and an aggregator', { strategy: 'federated' }, 'only be used with strategy: gossip'),
  withRounds('and tokens', { tokens: {} }, 'learning.tokens cannot be used'),
  withRounds('and audits', { audit: {} }, 'cannot be used with learning.audit'),
  { ...withRounds('that get another share', { commonRounds: { maxShare: '0.5' } }), before: common },
  { ...withRounds('that are added later', {}, 'cannot be added or removed'), before: { data } },
  { ...withRounds('that are removed', {}, 'cannot be added or removed'), spec: { data }, before: common },
];
