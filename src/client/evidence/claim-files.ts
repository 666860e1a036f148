/**
 * Finds the files that are needed to repeat an update. The spec comes from the evidence and is hostile: local files are read only where the
 * command line names them, and nothing is downloaded unless it says so.
 */
import { basename, dirname, join, resolve } from 'node:path';
import { isWebUrl, type TrainingSpec } from '../../api/index.ts';
import { type DataFile, loadData, loadLocalData, redactedUrl, type SourceContext } from '../../ml/data/index.ts';
import { type LearnerInit, loadStart } from '../../ml/learning/index.ts';
import { usageError } from '../errors.ts';
import { projectFolder } from '../folders.ts';
import { printable } from '../pod/exchange.ts';
import { openLocalData } from '../upload/local-data.ts';

export interface ClaimFiles {
  /** The data file, and its file of labels. */
  readonly data?: string | undefined;
  readonly labels?: string | undefined;
  /** model.json of `architecture.from`. */
  readonly from?: string | undefined;
  /** Folder with the pretrained model. */
  readonly base?: string | undefined;
  readonly download?: boolean | undefined;
}

export interface FileOptions extends Pick<SourceContext, 'fetch' | 'scratch' | 'signal'> {
  readonly given: ClaimFiles;
  /** Relative paths start here. */
  readonly folder: string;
}

const dataDir = join(projectFolder, 'data');

const orDownload = (url: string | undefined): string =>
  url === undefined ? '' : `, or add --download to fetch ${printable(redactedUrl(url))}`;

/** @param opened closes the files @throws CommandError, DataError */
export async function dataOf(
  { data }: TrainingSpec,
  { given, folder, ...options }: FileOptions,
  opened: AsyncDisposableStack,
): Promise<DataFile> {
  const context = { ...options, dataDir };
  const { builtin } = data.source;
  const url = isWebUrl(data.source.url ?? '') ? data.source.url : undefined;
  if (given.data === undefined) {
    if (builtin === undefined && (url === undefined || given.download !== true))
      throw usageError('it needs the data of the model', `Name the data file with --data${orDownload(url)}.`);
    const source = url === undefined ? { builtin } : { url: redactedUrl(url) };
    const loaded = await loadData({ ...data, source }, context);
    opened.defer(loaded.release);
    return loaded.file;
  }
  const load = async (location: string, flag: string) => {
    if (data.source.upload === undefined) return loadLocalData(location, undefined, `Correct ${flag}.`, context);
    // Validators have read an uploaded folder as a tar.
    const { bytes: size, read } = await openLocalData(location);
    const uploads = async () => ({ size, parts: read() });
    return loadData({ ...data, sha256: undefined, labels: undefined }, { ...context, uploads });
  };
  const local = async (file: string, flag: string) => {
    const loaded = await load(resolve(folder, file), flag);
    opened.defer(loaded.release);
    return 'records' in loaded.file ? loaded.file.records : loaded.file;
  };
  const records = await local(given.data, '--data');
  if (data.labels === undefined) return records;
  if (given.labels === undefined) throw usageError('its data have a file of labels', 'Name that with --labels.');
  return { records, labels: await local(given.labels, '--labels') };
}

/** The model of `architecture.from`, if the spec has one. @throws CommandError, DataError, ModelError */
export async function startOf(
  { architecture: { from, pretrained } }: TrainingSpec,
  { given, folder, ...reading }: FileOptions,
): Promise<LearnerInit['start']> {
  if (from === undefined) return undefined;
  const { sha256, url } = from;
  const context = { ...reading, allowsLargeAdapter: pretrained?.lora !== undefined };
  if (given.from !== undefined) {
    const file = resolve(folder, given.from);
    const claim = { claimName: 'local', path: basename(file) };
    return loadStart({ sha256, claim }, { ...context, claim: dirname(file) });
  }
  if (url !== undefined && given.download === true) return loadStart({ sha256, url: redactedUrl(url) }, context);
  throw usageError(
    'it needs the model of architecture.from',
    `Name its model.json or manifest.cbor with --from${orDownload(url)}.`,
  );
}
