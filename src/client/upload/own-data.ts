/** Gives one validator its own data for one Model. See ADR 61. */
import { createHmac, randomBytes } from 'node:crypto';
import { readFile, realpath } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  hasOwnProbe,
  hasSecureSum,
  isTraining,
  type Model,
  type OwnFile,
  type OwnReading,
  ownFileOf,
  specOf,
  type TrainingSpec,
} from '../../api/index.ts';
import { deepEqual, defined } from '../../lib/base/index.ts';
import { errorCode, realDisk, replaceFile } from '../../lib/disk/index.ts';
import { type Client, keyOf, retryOnConflict } from '../../lib/kube/index.ts';
import {
  asOwn,
  checkRowCount,
  DataError,
  type DataFile,
  DEFAULT_DATA_LIMITS,
  detectionWarnings,
  dialectFlag,
  type LoadedFile,
  loadLocalData,
  notData,
  otherDialectAdvice,
  surveyDialect,
  tableSpecOf,
  UNUSED_MAPPING,
} from '../../ml/data/index.ts';
import { listedKinds } from '../cluster/list.ts';
import { dataFolder, SALT_SECRET, takeFromCache } from '../data-folder.ts';
import { failed, fileReason, reasonOf, usageError } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { printable } from '../pod/exchange.ts';
import { packUpload } from './pack.ts';
import { type SendOptions, sendUpload } from './send.ts';

const SECRET_BYTES = 32;
const NEW_ROWS_SHOW =
  'The secure sum does not hide a change of your rows alone. The others see that you have new ones, and the sums before and after differ by them.';

/** Ctrl-C must not abort the connection, through which the change of the Model is undone. */
export interface OwnDataOptions extends Pick<SendOptions, 'connection' | 'onProgress'> {
  /** Names of the Model and of the ValidatorNode. */
  readonly model: string;
  readonly node: string;
  readonly file: string;
  /** Fields that are not set stay as they were for the validator's last file. The mapping `{}` removes the earlier one. */
  readonly reading?: OwnReading | undefined;
  /** Whether to send new rows although a secure sum will show them. */
  readonly yes?: boolean | undefined;
}

/** Names the file in the Model, and sends it. If it does not arrive, the validator goes on with its last one. @throws CommandError */
export async function giveOwnData(options: OwnDataOptions, io: ClientIo): Promise<{ readonly sentBytes: number }> {
  const { client, namespace } = options.connection;
  const { node } = options;
  const model = await client.get(listedKinds.models, { namespace, name: options.model });
  const spec = specWithOwnData(model);
  const file = path.resolve(io.folder, options.file);
  const salt = await saltOf(`${namespace}/${options.model}/${node}`, io);
  const before = ownFileOf(spec.data, node);
  const { mapping, ...plain } = { ...before, ...defined(options.reading ?? {}), node };
  const needsMapping = (mapping?.header ?? mapping?.columns) !== undefined;
  const packed = await packUpload(file, { salt, needsMapping, labels: spec.data.labels?.file, signal: io.signal });
  const given = { ...plain, cid: packed.source.cid, ...(needsMapping && { mapping }) };
  // The same file again changes nothing.
  const isFixed = spec.learning.privacy === undefined || deepEqual(before, given);
  const entry = isFixed ? given : await withUsualDialect(file, spec, given, options.reading?.dialect !== undefined, io);
  if (hasOwnProbe(spec.data) || spec.data.minRows !== undefined)
    await check(file, { name: options.model, spec }, entry, io);
  if (hasSecureSum(spec) && before !== undefined && !deepEqual(before, entry) && model.status?.commonRounds?.round) {
    if (!options.yes)
      throw usageError(
        NEW_ROWS_SHOW,
        'Agree with other owners to send new files at the same time, and then add --yes.',
      );
    io.note(`! ${NEW_ROWS_SHOW}`);
  }
  await writeEntry(client, model, node, () => entry);
  try {
    return await sendUpload(packed, { ...options, network: spec.network }, io);
  } catch (error) {
    // Another run may have sent its file meanwhile.
    await writeEntry(client, model, node, (now) => (deepEqual(now, entry) ? before : now)).catch((failure: unknown) =>
      io.note(`The Model ${options.model} still names the file, and ${node} waits for it: ${reasonOf(failure)}`),
    );
    throw error;
  }
}

/** @throws CommandError unless the Model trains on own data */
export function specWithOwnData(model: Model): TrainingSpec {
  const [spec, { name }] = [specOf(model), model.metadata];
  if (spec.code !== undefined)
    throw usageError(
      `The Model ${name} trains with code, which reads its own rows.`,
      'Put the file where the code reads it, such as a volume in podTemplate of its runtime.',
    );
  if (isTraining(spec) && spec.data.partition === 'own') return spec;
  throw usageError(
    `The Model ${name} does not train on own data.`,
    `Set its data.partition to own. To send a file to all validators: murmur train FILE --name ${name}`,
  );
}

/** Secret, so that the CID confirms no guess of the file, and the same in each run, so that an upload is resumed. */
async function saltOf(receiver: string, { env }: ClientIo): Promise<Uint8Array> {
  const file = path.join(dataFolder(env), SALT_SECRET);
  try {
    await takeFromCache(SALT_SECRET, env);
    let secret = await readFile(file).catch((error: unknown) => {
      if (errorCode(error) !== 'ENOENT') throw error;
    });
    if (secret?.length !== SECRET_BYTES) {
      secret = randomBytes(SECRET_BYTES);
      await replaceFile(realDisk, file, secret, { temporary: `${file}.${process.pid}.tmp` });
    }
    return createHmac('sha256', secret).update(receiver).digest();
  } catch (error) {
    throw failed(
      `${file} cannot be used: ${fileReason(error)}.`,
      'Set MURMURATION_CACHE to a folder that you can write to.',
    );
  }
}

const contextOf = () => ({ limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() });

/**
 * Writes down the format of a private table, so that no row can change it. An unusual one is left to its owner.
 * @param isStated whether the dialect was given for this file, and not kept from the last one
 * @throws CommandError if the file contradicts a dialect that was kept
 */
async function withUsualDialect(
  file: string,
  spec: TrainingSpec,
  entry: OwnFile,
  isStated: boolean,
  io: ClientIo,
): Promise<OwnFile> {
  const own = asOwn(tableSpecOf(spec.data, spec.task), entry);
  const { usual, others, contrary } = await withLocalData(file, spec, io, (data) =>
    surveyDialect(data, path.basename(file), own, contextOf()),
  );
  if (!isStated && entry.dialect !== undefined && Object.keys(contrary).length > 0)
    throw failed(
      otherDialectAdvice(notData(path.basename(file)), contrary, entry),
      `Nothing was sent. To read it like your last file anyway, add ${dialectFlag(entry.dialect)}`,
    );
  const dialect = { ...usual, ...entry.dialect };
  // The flag replaces all fields of the last one.
  if (Object.keys(others).length > 0)
    for (const warning of detectionWarnings({ ...entry.dialect, ...others })) io.note(`! ${warning}`);
  if (Object.keys(usual).length === 0) return entry;
  io.note(`With learning.privacy, this file and later ones are read with ${dialectFlag(dialect)}`);
  return { ...entry, dialect };
}

/** Reads the file as the validator will, so that a wrong export does not replace a good one. With a reference file, it only counts the rows. */
async function check(
  file: string,
  { name, spec }: { readonly name: string; readonly spec: TrainingSpec },
  { label, dialect, mapping }: OwnReading,
  io: ClientIo,
): Promise<void> {
  const { checkData } = await import('../../ml/learning/index.ts');
  const model = { uid: name, name, spec, probeSeed: 0 };
  const [dataName, ownReading] = [path.basename(file), { label, dialect, mapping }];
  await withLocalData(file, spec, io, async (data) => {
    if (!hasOwnProbe(spec.data))
      return checkRowCount(data, dataName, asOwn(tableSpecOf(spec.data, spec.task), ownReading), contextOf());
    const { notes, misfits } = await checkData({ model, data, dataName, ownReading }, io.signal);
    const unused = notes.filter((one) => one.startsWith(UNUSED_MAPPING));
    for (const warning of [...unused, ...misfits]) io.note(`! ${printable(warning)}`);
  });
}

/** @throws CommandError if the file cannot be read */
async function withLocalData<T>(
  file: string,
  spec: TrainingSpec,
  { signal }: ClientIo,
  read: (data: DataFile) => Promise<T>,
): Promise<T> {
  let loaded: LoadedFile | undefined;
  try {
    loaded = await loadLocalData(await realpath(file), spec.data.labels?.file, 'Check its permissions.', {
      dataDir: '',
      fetch,
      signal,
    });
    return await read(loaded.file);
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    throw failed(
      printable(error.message),
      /--\w|data\.minRows/.test(error.message)
        ? 'Nothing was sent. Run the command again with that change.'
        : 'Nothing was sent. If only this file is written differently, see the flags in murmur own-data --help.',
    );
  } finally {
    await loaded?.release();
  }
}

/** Replaces or removes the entry of one validator, and keeps those that others write meanwhile. */
async function writeEntry(
  client: Client,
  model: Model,
  node: string,
  change: (now: OwnFile | undefined) => OwnFile | undefined,
): Promise<void> {
  await retryOnConflict(async () => {
    const { metadata, spec } = await client.get(listedKinds.models, keyOf(model));
    const now = ownFileOf(spec.data, node);
    const entry = change(now);
    if (deepEqual(now, entry)) return;
    const all = [...(spec.data?.ownFiles ?? []).filter((other) => other.node !== node), ...(entry ? [entry] : [])];
    const patch = { metadata: { uid: model.metadata.uid }, spec: { data: { ownFiles: all.length > 0 ? all : null } } };
    const options = { fieldManager: 'murmur-own-data', resourceVersion: metadata.resourceVersion };
    // CRDs that drop the mapping would have the validator read its file without it.
    if (entry?.mapping !== undefined) {
      const tried = await client.patch(listedKinds.models, keyOf(model), patch, { ...options, dryRun: true });
      if (ownFileOf(tried.spec.data, node)?.mapping === undefined)
        throw failed(
          'This cluster does not know data.ownFiles.mapping.',
          'Upgrade Murmuration and its CRDs to 0.6.0 or later.',
        );
    }
    const written = await client.patch(listedKinds.models, keyOf(model), patch, options);
    if (deepEqual(ownFileOf(written.spec.data, node), entry)) return;
    throw failed('This cluster does not know data.ownFiles.', 'Upgrade Murmuration and its CRDs to 0.4.0 or later.');
  });
}
