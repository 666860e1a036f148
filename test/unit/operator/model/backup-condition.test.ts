import { describe, expect, test } from 'vitest';
import {
  API_VERSION,
  type BackupReport,
  Model,
  ModelSpec,
  servingPolicyOf,
  withValue,
} from '../../../../src/api/index.ts';
import { cidOf, DAG_CBOR } from '../../../../src/network/chunks/index.ts';
import { backupCondition } from '../../../../src/operator/model/backup-condition.ts';

const cid = cidOf(Buffer.from('a manifest'), DAG_CBOR);
const sha256 = Buffer.from(cid.multihash.digest).toString('hex');
const from = `{url: "s3://lake/digits/500-${sha256}/manifest.cbor", sha256: "${sha256}"}`;
const failed = { state: 'failed', message: 'The key is wrong.' } as const;
const saved = { state: 'saved', age: 500, sha256 } as const;
const taken = { ...saved, state: 'taken' } as const;
const DIGITS = { data: { source: { builtin: 'digits' } }, backup: { url: 's3://lake/digits/' } };

function conditionOf(backups: readonly BackupReport[], more: object = {}) {
  const model = Model.parse({
    ...{ apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'digits' } },
    spec: { ...DIGITS, ...more },
  }) as Parameters<typeof backupCondition>[0]['model'];
  const reports = backups.map((backup, at) => ({
    ...{ node: `flock-${at}`, weight: 1, trainedAt: 0 },
    report: { uid: 'uid', age: 1, loss: null, accuracy: null, divergence: null, backup },
  }));
  return backupCondition({ model, reports, policy: servingPolicyOf(model.spec), isWaiting: false })!;
}

test.each<[string, string, BackupReport[], string]>([
  ['Unknown', 'Pending', [], 'needs a certified version'],
  ['False', 'BackupFailed', [failed], 'flock-0 cannot back up to s3://lake/digits. The key is wrong.'],
  ['True', 'Reconciled', [failed, saved], from],
  ['False', 'BackupExists', [failed, taken], from],
])('BackedUp is %s with reason %s', (status, reason, backups, words) => {
  expect(conditionOf(backups)).toMatchObject({ status, reason, message: expect.stringContaining(words) });
});

test('after a rollback, BackedUp is True only when the backup names the pinned version', () => {
  const pin = { serving: { version: String(cid) } };
  const givenUp = { ...saved, age: 900, sha256: '9'.repeat(64) };
  expect(conditionOf([givenUp], pin)).toMatchObject({ status: 'Unknown', message: expect.stringContaining('900') });
  expect(conditionOf([givenUp, failed], pin).reason).toBe('BackupFailed');
  expect(conditionOf([givenUp, saved], pin)).toMatchObject({ status: 'True', message: expect.stringContaining(from) });
});

describe('the advice for a restore', () => {
  /** Sets each field that the message gives a value, and removes those that it says to leave out. */
  function followed(more: object, backup: BackupReport): ModelSpec {
    const { message } = conditionOf([backup], more);
    const [, url, digest] = /architecture\.from: \{url: "(.*?)", sha256: "(.*?)"\}/.exec(message)!;
    const removed = /Leave out (.*?)(\. |$)/.exec(message)?.[1]?.split(', ') ?? [];
    const changes: (readonly [string, unknown])[] = [
      ['architecture.from', { url, sha256: digest }],
      ...[...message.matchAll(/(\w+\.[\w.]+): "(\w+)"/g)].map(([, path, value]) => [path!, value] as const),
      ...removed.map((path) => [path, undefined] as const),
    ];
    return ModelSpec.parse(
      changes.reduce<Record<string, unknown>>((spec, [path, value]) => withValue(spec, path, value), {
        ...DIGITS,
        ...more,
      }),
    );
  }

  test('gives an adapter the commit of its base, and removes the adapter that it started from', () => {
    const revision = 'c'.repeat(40);
    const pretrained = { hub: 'acme/base', lora: { rank: 8 } };
    const spec = {
      task: 'generation',
      architecture: { pretrained: { ...pretrained, adapter: { hub: 'acme/tuned' } } },
      data: { source: { configMap: { name: 'chats' } } },
    };
    expect(followed(spec, { ...taken, revision }).architecture.pretrained).toEqual({ ...pretrained, revision });
  });

  test('removes the architecture, and what names versions of the earlier Model', () => {
    const spec = {
      architecture: { preset: 'text', vocabulary: 100 },
      learning: { resumeFrom: '300' },
      serving: { version: 'best', gate: { promoted: 400 } },
    };
    const { architecture, learning, serving } = followed(spec, saved);
    expect(architecture).toEqual({ from: { url: expect.any(String), sha256 } });
    expect([learning.resumeFrom, serving]).toEqual([undefined, { version: 'best', gate: {} }]);
  });

  test.each([{ version: '500' }, { version: 'best', gate: {} }])(
    'has the CID by which a Model with serving %j keeps exactly the saved weights',
    (serving) => expect(followed({ serving }, taken).serving?.version).toBe(String(cid)),
  );
});
