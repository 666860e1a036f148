/** Writes a version to a bucket, in the format of `murmur pull`; see docs/adr/0067. */
import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { type BackupReport, backupFolderOf, SavedVersion } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import type { Bucket } from '../../ml/downloads/index.ts';
import { MANIFEST_FILE, weightFilesOf } from '../../ml/learning/index.ts';
import { checkedChunks, type GetChunk, type Manifest } from '../../network/chunks/index.ts';

/** Names the version to restore. No other file ever gets new content. */
const LATEST_FILE = 'latest.json';
const MAX_LATEST_BYTES = 4096;

/** Ages cannot order its contents, since a rollback goes back to a lower one. `height` and `charterIssuedAt` only grow. */
const Latest = SavedVersion.extend({
  /** The training run that wrote it. */
  run: z.string(),
  /** The age of the newest version that its writer knew. */
  height: z.int(),
  /** Of the charter that its writer had, in unix seconds. Release 0.4.0 does not write it. */
  charterIssuedAt: z.int().exactOptional(),
  /** The best version, while another one is pinned. */
  best: SavedVersion.exactOptional(),
});
type Latest = z.output<typeof Latest>;

/** A version whose chunks are on the volume. */
export interface StoredVersion {
  readonly manifest: Manifest;
  readonly manifestBlock: Uint8Array;
  readonly getChunk: GetChunk;
}

/** What a backup should hold, as far as this validator knows. */
export interface Wanted extends Pick<Latest, 'height' | 'charterIssuedAt' | 'revision'> {
  /** The version to restore. */
  readonly cid: CID;
  /** Another version, which is saved beside it. */
  readonly best?: CID | undefined;
}

export interface BackUpOptions {
  readonly bucket: Pick<Bucket, 'get' | 'put'>;
  /** Identifies the training run of the Model. */
  readonly run: string;
  /** The runs of all Models in the network that back up to this folder. */
  readonly liveRuns: readonly string[];
  /** `architecture.from.sha256` of the Model. */
  readonly restoredFrom: string | undefined;
  /** Without it, the bucket is only looked at. */
  readonly wanted: Wanted | undefined;
  /** Keeps the chunks of a version on the volume while `use` runs. */
  readonly read: <T>(cid: CID, signal: AbortSignal, use: (version: StoredVersion) => Promise<T>) => Promise<T>;
  readonly signal: AbortSignal;
}

/** @returns what the backup holds afterwards; undefined if it is empty. @throws an error that names the cause and the fix */
export async function backUp(options: BackUpOptions): Promise<BackupReport | undefined> {
  const { bucket, run, wanted, signal } = options;
  const before = await readLatest(options);
  if (wanted === undefined || !mayReplace(before, wanted, options)) return reportOf(before, options);
  const { cid, best, ...known } = wanted;
  const latest: Latest = {
    ...(await save(cid, before, options)),
    run,
    ...known,
    ...(best && { best: await save(best, before, options) }),
  };
  // Another validator, or another Model, may have written during the upload.
  const meanwhile = await readLatest(options);
  if (!mayReplace(meanwhile, wanted, options)) return reportOf(meanwhile, options);
  await bucket.put(LATEST_FILE, Buffer.from(`${JSON.stringify(latest, null, 2)}\n`), signal);
  return reportOf(latest, options);
}

/** The `sha256` by which a backup names a version. */
export const digestOf = (cid: CID): string => Buffer.from(cid.multihash.digest).toString('hex');

/** A backup belongs to the run that wrote it. Once that has ended, it passes to a Model that was restored from the version that it names. */
const isOurs = (latest: Latest, { run, liveRuns, restoredFrom }: BackUpOptions): boolean =>
  latest.run === run || (latest.sha256 === restoredFrom && !liveRuns.includes(latest.run));

/** A validator that has missed a version, a rollback or a promotion must not undo what another one has written. */
function mayReplace(latest: Latest | undefined, wanted: Wanted, options: BackUpOptions): boolean {
  if (latest === undefined) return true;
  if (latest.run !== options.run) return isOurs(latest, options);
  const isThere =
    latest.sha256 === digestOf(wanted.cid) && latest.best?.sha256 === (wanted.best && digestOf(wanted.best));
  const isBehind = wanted.height < latest.height || (wanted.charterIssuedAt ?? 0) < (latest.charterIssuedAt ?? 0);
  return !isThere && !isBehind;
}

function reportOf(latest: Latest | undefined, options: BackUpOptions): BackupReport | undefined {
  if (latest === undefined) return undefined;
  const { age, sha256, revision } = latest;
  return { state: isOurs(latest, options) ? 'saved' : 'taken', age, sha256, ...defined({ revision }) };
}

/** Writes the folder of a version, unless `latest.json` says that it is there. */
async function save(cid: CID, latest: Latest | undefined, options: BackUpOptions): Promise<SavedVersion> {
  const { bucket, read, signal } = options;
  const sha256 = digestOf(cid);
  const there = [latest, latest?.best].find((one) => one?.sha256 === sha256);
  if (there !== undefined) return { age: there.age, sha256 };
  return read(cid, signal, async (version) => {
    const saved = { age: version.manifest.age, sha256 };
    for await (const [name, bytes] of filesOf(version))
      await bucket.put(`${backupFolderOf(saved)}/${name}`, bytes, signal);
    return saved;
  });
}

/** Only one file at a time is in memory. The manifest comes last, so a folder that has it is complete. */
async function* filesOf(version: StoredVersion): AsyncIterable<readonly [name: string, bytes: Uint8Array]> {
  const { manifest, manifestBlock, getChunk } = version;
  if (manifest.v === 1) {
    throw new Error(
      'The version has the format of release 0.2.0, which does not describe the model. Upgrade all validators, or use murmur pull.',
    );
  }
  const { names, bytes } = weightFilesOf(manifest);
  const chunks = checkedChunks(manifest, getChunk)[Symbol.asyncIterator]();
  for (const name of names) {
    const parts: Uint8Array[] = [];
    while (parts.length < bytes / manifest.chunkBytes) {
      const next = await chunks.next();
      if (next.done === true) break;
      parts.push(next.value);
    }
    yield [name, Buffer.concat(parts)];
  }
  yield [MANIFEST_FILE, manifestBlock];
}

async function readLatest({ bucket, signal }: BackUpOptions): Promise<Latest | undefined> {
  const body = await bucket.get(LATEST_FILE, signal);
  if (body === undefined) return undefined;
  let bytes = Buffer.alloc(0);
  for await (const part of body) {
    bytes = Buffer.concat([bytes, part]);
    if (bytes.length > MAX_LATEST_BYTES) break;
  }
  try {
    return Latest.parse(JSON.parse(bytes.toString()));
  } catch {
    // The parser's message would quote a foreign file.
    throw new Error(`Its ${LATEST_FILE} is not that of a backup. Remove that file, or choose another backup.url.`);
  }
}
