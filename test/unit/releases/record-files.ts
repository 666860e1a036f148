/**
 * Writes recorded/VERSION/files for the release that this checkout is: an upload, a backup, converted weights and the files of a worker.
 * Run it once for each release, in the project's folder: node test/unit/releases/record-files.ts
 * The files never change afterwards. Their private keys are made here, and belong to no network.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { TrainingSpec } from '../../../src/api/index.ts';
import { releaseVersion } from '../../../src/client/folders.ts';
import { packUpload } from '../../../src/client/upload/pack.ts';
import { seeded } from '../../../src/lib/base/index.ts';
import { realDisk } from '../../../src/lib/disk/index.ts';
import { buildVersion } from '../../../src/network/chunks/index.ts';
import { workerInvitationText } from '../../../src/network/membership/index.ts';
import { backUp } from '../../../src/validator/backup/back-up.ts';
import { trainingRunOf } from '../../../src/validator/learn/run/training-run.ts';
import { ContributionFile } from '../../../src/worker/contribution.ts';
import { EMPTY_LEDGER, withPaid, withWork } from '../../../src/worker/ledger.ts';
import { type WorkFile, workFileText } from '../../../src/worker/work-file.ts';
import { auditedSpec, machine, tableOf } from '../../fault/audits/machine.ts';
import { invitationOf, servedBase } from '../worker/fixtures.ts';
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

const release = releaseVersion();

/** Shared data with a file of labels, and the own data of one validator, which have a salt. */
async function recordUploads(folder: string): Promise<object> {
  await writeFile(join(folder, 'rows.csv'), tableOf(1, 20));
  await writeFile(join(folder, 'labels.csv'), 'yes\nno\n'.repeat(10));
  await writeFile(join(folder, 'own.csv'), tableOf(2, 20));
  const shared = await packUpload(join(folder, 'rows.csv'), { labels: 'labels.csv', signal });
  const own = await packUpload(join(folder, 'own.csv'), { salt: new Uint8Array(32).fill(7), signal });
  await using uploads = await openUploads(join(folder, 'volume'));
  const { store } = uploads;
  const wanted = [
    { model: 'shared', cid: shared.source.cid, from: 'validators' },
    { model: 'own', cid: own.source.cid, from: 'client' },
  ] as const;
  store.follow(wanted, true);
  for (const upload of [shared, own]) {
    await store.put(upload.source.cid, upload.source.cid, upload.block);
    for await (const { cid, bytes } of upload.chunks()) await store.put(upload.source.cid, `${cid}`, bytes);
  }
  await store.flush();
  // This writes down which uploads are whole.
  await store.sweep();
  return { wanted };
}

/** A trained version, and what it predicts. */
async function recordBackup(folder: string): Promise<object> {
  const spec = auditedSpec();
  const { engine } = await machine({ spec });
  for (let update = 0; update < 20; update++) engine.update();
  const snapshot = engine.snapshot();
  const provenance = { ...trainingRunOf(TrainingSpec.parse(spec), engine.input, 'a'.repeat(64)), updates: engine.age };
  const built = buildVersion({ model: 'uid', network: 'default/default', ...snapshot, chunkBytes: 1024, provenance });
  const report = await backUp({
    bucket: bucketIn(folder),
    run: 'uid',
    liveRuns: ['uid'],
    restoredFrom: undefined,
    wanted: { cid: built.cid, height: snapshot.age },
    read: (_cid, _signal, use) => use({ ...built, getChunk: async (_, index) => built.chunks[index]?.bytes }),
    signal,
  });
  const rows = [
    [1.5, 0.5, 0.5, 1.5, 0.5, 0.5],
    [0.5, 0.5, 1.5, 0.5, 0.5, 1.5],
  ];
  const predictions = engine.predict(rows);
  engine.dispose();
  return { run: 'uid', report, rows, predictions };
}

/** Each form has a cache of its own, since writing one form may delete another. */
async function recordConverted(folder: string): Promise<object> {
  const matrix = matrixOf(release);
  const random = seeded(1);
  const floats = Float32Array.from({ length: matrix.shape[0]! * matrix.shape[1]! }, () => random() - 0.5);
  // A bfloat16 is the upper half of a float32.
  await writeFile(
    matrix.file,
    Uint16Array.from(new Uint32Array(floats.buffer), (bits) => bits >>> 16),
  );
  for (const [form, convert] of Object.entries(CONVERSIONS)) await convert(matrix, join(folder, form));
  return { forms: Object.keys(CONVERSIONS) };
}

/** An invitation, the file of an enlisted worker, its totals with a ledger, and a cached base. */
async function recordWorker(folder: string): Promise<object> {
  const invitation = await invitationOf();
  await writeFile(join(folder, 'invitation.json'), workerInvitationText(invitation));

  const address = (digit: number) => `0x${String(digit).repeat(40)}` as const;
  const work: WorkFile = {
    chainId: 31337,
    contracts: { stakes: address(1), jobs: address(2), storage: address(3), governance: address(4) },
    contract: address(5),
    model: `0x${'6'.repeat(64)}`,
    price: 10n ** 18n + 1n,
    owner: address(7),
    identity: invitation.identity,
  };
  await writeFile(join(folder, 'work.json'), workFileText(work));

  const contribution = await ContributionFile.open(realDisk, join(folder, 'totals.json'));
  for (const outcome of ['probation', 'accepted', 'accepted', 'late'] as const)
    contribution.add({ kind: 'task', outcome, rows: 32, ms: 250 });
  contribution.ledger = withPaid(withWork(withWork(EMPTY_LEDGER, 1, 500n), 2, 700n), 600n);
  await contribution.save();

  const { cid, pin, blocks } = await servedBase('llama');
  await openCachedBase(join(folder, 'cache'), { cid, pin }, async (block) => blocks.get(`${block}`)!);
  // A worker gets the manifest from its host at each start.
  await writeFile(join(folder, 'base-manifest.cbor'), blocks.get(cid)!);
  return { invitation, work, total: contribution.total, ledger: contribution.ledger, base: { cid, pin } };
}

const recorders = { uploads: recordUploads, backup: recordBackup, converted: recordConverted, worker: recordWorker };
const contents: Record<string, unknown> = {};
// It fails if the release has been recorded already.
await mkdir(join(filesOf(release), '..'), { recursive: true });
await mkdir(filesOf(release));
for (const [name, record] of Object.entries(recorders)) {
  const folder = join(filesOf(release), name);
  await mkdir(folder);
  contents[name] = plain(await record(folder));
}
await writeFile(join(filesOf(release), 'contents.json'), `${JSON.stringify(contents, undefined, 2)}\n`);
