import type { Case } from './verdict.table.ts';

const data = { source: { builtin: 'digits' } };
const learning = { audit: {} };

/** Models with `learning.audit` or `serving.receipts`. */
export const AUDIT_CASES: readonly Case[] = [
  { title: 'with audits and receipts', kind: 'Model', spec: { data, learning, serving: { receipts: 'always' } } },
  { title: 'with audits that are added later', kind: 'Model', spec: { data, learning }, before: { data } },
  {
    title: 'with audits, but without data',
    kind: 'Model',
    spec: { task: 'embedding', architecture: { pretrained: { hub: 'birds/songs' } }, learning },
    says: 'learning.audit needs data',
  },
];
