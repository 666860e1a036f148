/** Writes a version to a bucket, in the format of `murmur pull`; see docs/adr/0067. */
import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { type BackupReport, backupFolderOf, SavedVersion } from '../../api/index.ts';
import { littleEndian, type NamedTensor } from '../../lib/codec/index.ts';
import type { Bucket } from '../../ml/downloads/index.ts';
import { MANIFEST_FILE, weightFilesOf } from '../../ml/learning/index.ts';
import type { Manifest } from '../../network/chunks/index.ts';

/** Names the last complete version. No other file ever gets new content. */
const LATEST_FILE = 'latest.json';
const MAX_LATEST_BYTES = 4096;

/** `run` is the training run that wrote it. `height` was the age of its newest version, which grows even if an earlier one becomes the best. */
const Latest = SavedVersion.extend({ run: z.string(), height: z.int() });
type Latest = z.output<typeof Latest>;

interface Weights {
  readonly manifest: Manifest;
  readonly manifestBlock: Uint8Array;
  readonly tensors: readonly NamedTensor[];
}

export interface BackUpOptions {
  readonly bucket: Pick<Bucket, 'get' | 'put'>;
  /** Identifies the training run of the Model. */
  readonly run: string;
  /** The runs of all Models in the network that back up to this folder. */
  readonly liveRuns: readonly string[];
  /** `architecture.from.sha256` of the Model. */
  readonly restoredFrom: string | undefined;
  /** The best version, and the age of the newest. Without it, the bucket is only looked at. */
  readonly best: { readonly cid: CID; readonly height: number } | undefined;
  readonly read: (cid: CID, signal: AbortSignal) => Promise<Weights>;
  readonly signal: AbortSignal;
}

/** @returns what the backup holds afterwards; undefined if it is empty. @throws an error that names the cause and the fix */
export async function backUp(options: BackUpOptions): Promise<BackupReport | undefined> {
  const { bucket, run, best, read, signal } = options;
  const before = await readLatest(options);
  if (best === undefined || !mayReplace(before, best, options)) return reportOf(before, options);
  const weights = await read(best.cid, signal);
  const latest = { age: weights.manifest.age, sha256: digestOf(best.cid), run, height: best.height };
  for (const [name, bytes] of filesOf(weights)) await bucket.put(`${backupFolderOf(latest)}/${name}`, bytes, signal);
  // Another validator, or another Model, may have written during the upload.
  const meanwhile = await readLatest(options);
  if (!mayReplace(meanwhile, best, options)) return reportOf(meanwhile, options);
  await bucket.put(LATEST_FILE, Buffer.from(`${JSON.stringify(latest, null, 2)}\n`), signal);
  return reportOf(latest, options);
}

const digestOf = (cid: CID): string => Buffer.from(cid.multihash.digest).toString('hex');

/** A backup belongs to the run that wrote it. Once that has ended, it passes to a Model that was restored from its last version. */
const isOurs = (latest: Latest, { run, liveRuns, restoredFrom }: BackUpOptions): boolean =>
  latest.run === run || (latest.sha256 === restoredFrom && !liveRuns.includes(latest.run));

function mayReplace(latest: Latest | undefined, best: NonNullable<BackUpOptions['best']>, options: BackUpOptions) {
  if (latest === undefined) return true;
  if (latest.run !== options.run) return isOurs(latest, options);
  return latest.sha256 !== digestOf(best.cid) && latest.height <= best.height;
}

const reportOf = (latest: Latest | undefined, options: BackUpOptions): BackupReport | undefined =>
  latest && { state: isOurs(latest, options) ? 'saved' : 'taken', age: latest.age, sha256: latest.sha256 };

/** The manifest comes last, so a folder that has it is complete. */
function filesOf({
  manifest,
  manifestBlock,
  tensors,
}: Weights): readonly (readonly [name: string, bytes: Uint8Array])[] {
  if (manifest.v === 1) {
    throw new Error(
      'The version has the format of release 0.2.0, which does not describe the model. Upgrade all validators, or use murmur pull.',
    );
  }
  const all = Buffer.concat(tensors.map(({ data }) => littleEndian(data)));
  const { names, bytes } = weightFilesOf(manifest);
  return [
    ...names.map((name, at) => [name, all.subarray(at * bytes, (at + 1) * bytes)] as const),
    [MANIFEST_FILE, manifestBlock],
  ];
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
