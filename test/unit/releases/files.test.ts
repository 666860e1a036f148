/** This checkout opens the files that record-files.ts has written with earlier releases. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { cp, readdir, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { backupFolderOf } from '../../../src/api/index.ts';
import { packUpload } from '../../../src/client/upload/pack.ts';
import { CHECKSUM_BYTES, realDisk } from '../../../src/lib/disk/index.ts';
import { loadStart } from '../../../src/ml/learning/index.ts';
import { parseWorkerInvitation } from '../../../src/network/membership/index.ts';
import { type BackUpOptions, backUp } from '../../../src/validator/backup/back-up.ts';
import type { WantedUpload } from '../../../src/validator/uploads/wanted.ts';
import { ContributionFile } from '../../../src/worker/contribution.ts';
import { parseWorkFile } from '../../../src/worker/work-file.ts';
import { auditedSpec, machine } from '../../fault/audits/machine.ts';
import { scratch } from '../worker/fixtures.ts';
import {
  bucketIn,
  CONVERSIONS,
  filesOf,
  matrixOf,
  openCachedBase,
  openUploads,
  plain,
  signal,
} from './observe-files.ts';

const RELEASES = readdirSync(join(import.meta.dirname, 'recorded')).filter((release) => existsSync(filesOf(release)));

test('the files of all releases since 0.4.0 are recorded', () => {
  expect(RELEASES).toEqual(expect.arrayContaining(['0.4.0', '0.5.0', '0.6.0']));
});

describe.each(RELEASES)('what release %s has written', (release) => {
  const recorded = (...path: readonly string[]): string => join(filesOf(release), ...path);
  const { uploads, backup, converted, worker } = JSON.parse(readFileSync(recorded('contents.json'), 'utf8'));

  /** Opening a folder may change it. */
  async function copyOf(...path: readonly string[]): Promise<string> {
    const copy = await scratch();
    await cp(recorded(...path), copy, { recursive: true });
    return copy;
  }

  describe('uploads', () => {
    const wanted: readonly WantedUpload[] = uploads.wanted;
    const [shared, own] = wanted.map(({ cid }) => cid) as [string, string];

    test.each([
      { kind: 'shared data', cid: shared, names: ['rows.csv', 'labels.csv'] },
      { kind: 'own data', cid: own, names: ['own.csv'] },
    ])('$kind are whole on the volume', async ({ cid, names }) => {
      await using opened = await openUploads(await copyOf('uploads/volume'));
      const { files } = (await opened.store.manifest(cid))!;
      expect(opened.store.missing(cid)).toEqual([]);
      expect(files.map(({ name }) => name)).toEqual(names);
      for (const { name, chunks } of files) {
        const parts = await Promise.all(chunks.map(async (chunk) => (await opened.store.read(`${chunk}`))!));
        expect(Buffer.concat(parts)).toEqual(await readFile(recorded('uploads', name)));
      }
    });

    test('they are kept for their Models, also under a charter that has lost their CIDs', async () => {
      await using opened = await openUploads(await copyOf('uploads/volume'));
      const models = wanted.map(({ model }) => model);
      expect(await opened.retention.kept([], models, () => true)).toEqual(new Set([shared, own]));
    });

    test('the same files have the same CID, so they are not sent again', async () => {
      const { source } = await packUpload(recorded('uploads/rows.csv'), { labels: 'labels.csv', signal });
      expect(source.cid).toBe(shared);
    });
  });

  describe('a backup', () => {
    test('restores a model with the same predictions', async () => {
      const path = `${backupFolderOf(backup.report)}/manifest.cbor`;
      const from = { claim: { claimName: 'backups', path }, sha256: backup.report.sha256 };
      const start = await loadStart(from, { claim: await copyOf('backup'), fetch });
      const { engine } = await machine({ spec: auditedSpec({ architecture: { from } }), start });
      const predictions = engine.predict(backup.rows);
      engine.dispose();
      expect(plain(predictions)).toEqual(backup.predictions);
    });

    test.each([
      { model: 'its Model', run: backup.run, state: 'saved' },
      { model: 'another Model', run: 'other', state: 'taken' },
    ])('counts as $state for $model', async ({ run, state }) => {
      const options: BackUpOptions = {
        bucket: bucketIn(await copyOf('backup')),
        run,
        liveRuns: [run],
        restoredFrom: undefined,
        wanted: undefined,
        read: () => Promise.reject(new Error('There is no version to read.')),
        signal,
      };
      expect(await backUp(options)).toEqual({ ...backup.report, state });
    });
  });

  // After a rollback, 0.4.0 reads the file up to the checksum. So a conversion may change its bytes only together with its name.
  test.each<string>(converted.forms)('weights in %s keep their name and bytes, and have a checksum', async (form) => {
    const cache = await copyOf('converted', form);
    const file = await CONVERSIONS[form]!(matrixOf(release), cache);
    expect(await readdir(cache)).toEqual([basename(file)]);
    const weights = (await readFile(file)).subarray(0, release === '0.4.0' ? -CHECKSUM_BYTES : undefined);
    expect(weights.equals(await readFile(recorded('converted', form, basename(file))))).toBe(true);
  });

  describe('the files of a worker', () => {
    test('its invitation has all fields', async () => {
      const text = await readFile(recorded('worker/invitation.json'), 'utf8');
      expect(plain(parseWorkerInvitation(text))).toEqual(worker.invitation);
    });

    test('its work file has all fields', async () => {
      expect(plain(parseWorkFile(await readFile(recorded('worker/work.json'), 'utf8')))).toEqual(worker.work);
    });

    test('its totals and its ledger go on', async () => {
      const { total, ledger } = await ContributionFile.open(realDisk, recorded('worker/totals.json'));
      expect(plain({ total, ledger })).toEqual({ total: worker.total, ledger: worker.ledger });
    });

    test('its base is not downloaded again', async () => {
      const fetched: string[] = [];
      await openCachedBase(await copyOf('worker/cache'), worker.base, (cid) => {
        fetched.push(`${cid}`);
        return readFile(recorded('worker/base-manifest.cbor'));
      });
      expect(fetched).toEqual([worker.base.cid]);
    });
  });
});
