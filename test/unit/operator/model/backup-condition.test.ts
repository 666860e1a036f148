import { expect, test } from 'vitest';
import { API_VERSION, type BackupReport, Model } from '../../../../src/api/index.ts';
import { backupCondition } from '../../../../src/operator/model/backup-condition.ts';

const model = Model.parse({
  ...{ apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'digits' } },
  spec: { data: { source: { builtin: 'digits' } }, backup: { url: 's3://lake/digits/' } },
}) as Parameters<typeof backupCondition>[0]['model'];
const sha256 = '1'.repeat(64);
const from = `{url: "s3://lake/digits/500-${sha256}/manifest.cbor", sha256: "${sha256}"}`;
const failed = { state: 'failed', message: 'The key is wrong.' } as const;

test.each<[string, string, BackupReport[], string]>([
  ['Unknown', 'Pending', [], 'needs a certified version'],
  ['False', 'BackupFailed', [failed], 'flock-0 cannot back up to s3://lake/digits. The key is wrong.'],
  ['True', 'Reconciled', [failed, { state: 'saved', age: 500, sha256 }], from],
  ['False', 'BackupExists', [failed, { state: 'taken', age: 500, sha256 }], from],
])('BackedUp is %s with reason %s', (status, reason, backups, words) => {
  const reports = backups.map((backup, at) => ({
    ...{ node: `flock-${at}`, weight: 1, trainedAt: 0 },
    report: { uid: 'uid', age: 1, loss: null, accuracy: null, divergence: null, backup },
  }));
  expect(backupCondition({ model, reports, isWaiting: false })).toMatchObject({
    status,
    reason,
    message: expect.stringContaining(words),
  });
});
