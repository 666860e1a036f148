import type { Case } from './verdict.table.ts';

const data = { source: { builtin: 'digits' } };
const workers = { admit: 'Invited' };
const enlisted = { admit: 'Enlisted' };
const serving = { version: 'latest' };
const pretrained = { hub: 'birds/songs' };
const texts = { source: { configMap: { name: 'songs' } }, text: ['text'] };

const withWorkers = (title: string, spec: object, says?: string): Case => ({
  title: `with workers ${title}`,
  kind: 'Model',
  spec: { data, learning: { workers }, ...spec },
  ...(says && { says }),
});

export const WORKER_CASES: readonly Case[] = [
  { ...withWorkers('that are added later', {}), before: { data } },
  withWorkers('of an unknown kind', { learning: { workers: { admit: 'Anybody' } } }, 'Invited'),
  withWorkers('that enlist', { learning: { workers: enlisted } }),
  withWorkers('that enlist for huge batches', { learning: { workers: enlisted, batchSize: 4001 } }, 'at most 4000'),
  withWorkers(
    'that enlist with some validators',
    { learning: { workers: enlisted, validatorSelector: { a: 'b' } } },
    'a quorum',
  ),
  withWorkers('and no port', { learning: { workers: { ...workers, address: 'a.example' } } }, 'a host and a port'),
  withWorkers(
    'and no data',
    { task: 'embedding', architecture: { pretrained }, data: undefined },
    'workers needs data',
  ),
  withWorkers('and an aggregator', { learning: { workers, strategy: 'federated' } }, 'strategy to gossip'),
  withWorkers('and audits', { learning: { workers, audit: {} } }, 'do not compute exactly'),
  withWorkers('and own rows', { data: { ...data, partition: 'own' } }, 'never leave their validator'),
  withWorkers('and users', { data: { ...data, users: {} } }, 'the rows of users'),
  withWorkers('and a public base', { data: texts, architecture: { pretrained } }),
  withWorkers(
    'and a gated base',
    { data: texts, architecture: { pretrained: { ...pretrained, tokenSecretRef: { name: 'hub' } } } },
    'not public',
  ),
  withWorkers('and no validation rows', { serving }, 'needs validation rows'),
  withWorkers('and chosen validation rows', { serving, data: { ...data, split: { validationRows: 50 } } }),
  withWorkers('and early stopping', { serving, learning: { workers, earlyStopping: {} } }),
];
