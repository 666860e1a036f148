/** This checkout opens what record-stored.ts has recorded. A reader has a file whole if it returns all that a plain decoder finds in it. */
import { existsSync, globSync, readdirSync, readFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { decode } from '@ipld/dag-cbor';
import { describe, expect, test } from 'vitest';
import { realDisk } from '../../../src/lib/disk/index.ts';
import { CheckpointStore } from '../../../src/ml/learning/thread/checkpoint.ts';
import {
  decodeAgreements,
  fromAgreed,
  mergeAgreements,
  modelProblems,
  resolveAgreements,
} from '../../../src/network/joint/index.ts';
import { SiteFiles } from '../../../src/validator/code/site-files.ts';
import { SiteRecord } from '../../../src/validator/code/site-record.ts';
import { historyFile } from '../../../src/validator/learn/data/split/history-file.ts';
import { decodeRecord, digestsInRecord } from '../../../src/validator/learn/loops/common-rounds/agreement/record.ts';
import { WeightStore } from '../../../src/validator/learn/loops/common-rounds/weights/store.ts';
import { runFile } from '../../../src/validator/learn/run/run-record.ts';
import { HistoryStore } from '../../../src/validator/volume/history-store.ts';
import { scratch } from '../worker/fixtures.ts';
import { digestsOf } from './observe.ts';
import { recordedFolders } from './recorded.ts';

const withoutFormat = ({ v: _, ...content }: { readonly v?: number }): object => content;

describe.each(recordedFolders('stored'))('as release $release has stored it,', ({ folder }) => {
  const fileOf = (...path: readonly string[]): string => join(folder, 'models', ...path);
  const jsonOf = (...path: readonly string[]) => JSON.parse(readFileSync(fileOf(...path), 'utf8'));
  const cborOf = (...path: readonly string[]) => withoutFormat(decode(new Uint8Array(readFileSync(fileOf(...path)))));
  const names = readdirSync(fileOf());
  const having = (file: string) => names.filter((name) => existsSync(fileOf(name, file)));
  const models = readFileSync(join(folder, 'models.jsonl'), 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  const modelOf = (name: string) => models.find(({ metadata }) => metadata.name === name);

  test.each(having('held-out'))(
    'the spec of %s has the digest of its run, and its rows stay held out',
    async (name) => {
      const run = await runFile(realDisk, fileOf(name, 'run')).read();
      expect(run).toMatchObject(cborOf(name, 'run'));
      expect(digestsOf(modelOf(name).spec)).toMatchObject({ spec: run!.spec });
      expect(await historyFile(realDisk, fileOf(name, 'held-out')).read()).toMatchObject(cborOf(name, 'held-out'));
    },
  );

  test.each(names)('%s has its history of versions, and its newest checkpoint', async (name) => {
    const histories = await HistoryStore.open(fileOf(), { check: async () => true }, (_, error) => {
      throw error;
    });
    expect(histories.of(name)).toMatchObject(withoutFormat(jsonOf(name, 'history.json')));
    // The body follows a SHA-256.
    const newest = readFileSync(globSync(fileOf(name, 'checkpoint-*')).sort().at(-1)!).subarray(32);
    const { age, tensors } = decode<{ age: number; tensors: { data: Uint8Array }[] }>(new Uint8Array(newest));
    expect(await new CheckpointStore(fileOf(name)).load()).toMatchObject({
      age,
      tensors: tensors.map((one) => ({ ...one, data: new Float32Array(one.data.slice().buffer) })),
    });
  });

  test.each(having('common-rounds'))('%s has the state of its common rounds, with all weights', async (name) => {
    const record = decodeRecord(readFileSync(fileOf(name, 'common-rounds/record')))!;
    expect(record).toMatchObject(cborOf(name, 'common-rounds/record'));
    // Restoring deletes the weights that the record does not name.
    const copy = await scratch();
    await cp(fileOf(name, 'common-rounds/weights'), copy, { recursive: true });
    const store = new WeightStore(copy, realDisk, readFileSync(join(copy, readdirSync(copy)[0]!)).byteLength);
    await store.restore(digestsInRecord(record));
    expect(digestsInRecord(record).filter((digest) => !store.has(digest))).toEqual([]);
  });

  test('code has its state, its output file and its report', async () => {
    const { run, rows, metrics, end } = jsonOf('reporting/site/record.json');
    const record = new SiteRecord(fileOf('reporting/site/record.json'), realDisk, run);
    await record.load();
    expect([record.report, record.endedWith]).toMatchObject([{ rows, metrics }, end.version]);
    const files = new SiteFiles({ folder: fileOf('reporting/site'), disk: realDisk, room: () => 0 });
    expect(await files.outputs()).toEqual([{ path: 'report.txt', bytes: 'counted 3'.length }]);
    expect((await files.state(run))?.file).toBe(fileOf(`reporting/site/state-${run}-3`));
  });

  test('an agreement on code without common rounds is in force', async () => {
    const chain = decodeAgreements(readFileSync(join(folder, 'agreement.json'), 'utf8'));
    const { agreement } = chain[0]!;
    expect(resolveAgreements(await mergeAgreements(chain)).current).toEqual(agreement);
    const { spec } = agreement.models[0]!;
    expect(modelProblems(spec)).toEqual([]);
    expect(fromAgreed(spec)).toHaveProperty('code');
    expect(spec).not.toHaveProperty('learning.commonRounds');
  });
});
