import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { hasOwnProbe } from '../../../api/index.ts';
import {
  dataFingerprint,
  dataSourceOf,
  loadData,
  noOwnData,
  type OnDataProgress,
  OWN_DATA,
  type SourceContext,
} from '../../../ml/data/index.ts';
import { dataFetcher, type Reach } from '../../../ml/downloads/index.ts';
import { freeStart, loadCodeStart, loadStart } from '../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';
import type { ValidatorOptions } from '../../context/options.ts';
import type { ModelLimits } from '../../model-limits.ts';
import type { LoadedData } from '../learner/start-learner.ts';
import { DataWatch } from './data-watch.ts';
import { type OwnSource, type OwnSourceOptions, ownSourceOf } from './own/own-source.ts';

export interface LoadFilesOptions
  extends OwnSourceOptions,
    Pick<ValidatorOptions, 'mounts' | 'dataDir' | 'scratch' | 'env'> {
  readonly onProgress?: OnDataProgress | undefined;
  readonly uploads?: SourceContext['uploads'];
  /** That of the newest charter, since an edit of the ConfigMap is no new generation of the Model. */
  readonly configMapCidOf?: (uid: string) => string | undefined;
  /** For the model of a job. */
  readonly limits?: ModelLimits | undefined;
  /** Where its URLs may lead. Default: anywhere. */
  readonly reach?: Reach;
}

/**
 * Loads the files of a model: its data, for `partition: own` this validator's own data too, and the model that it starts from.
 * Volumes are mounted as `<mounts>/configmap/<name>` and `<mounts>/claim/<name>`.
 * @throws DataError, ModelError
 */
export async function loadFiles(
  model: TrainingModel,
  options: LoadFilesOptions,
  signal: AbortSignal,
): Promise<LoadedData> {
  await using fetcher = dataFetcher(options);
  const loaded = await load(model, options, { ...fetcher, signal });
  const release = async (): Promise<void> => {
    freeStart(loaded.start);
    await loaded.release?.();
  };
  return { ...loaded, release };
}

/** The code reads its rows itself, so there is only the version that it starts from. @throws DataError, ModelError */
export async function loadFilesOfCode(
  {
    spec: {
      architecture: { from },
    },
  }: TrainingModel,
  options: LoadFilesOptions,
  signal: AbortSignal,
): Promise<LoadedData> {
  const data = new Uint8Array();
  if (from === undefined) return { data };
  await using opened = new AsyncDisposableStack();
  const fetcher = opened.use(dataFetcher(options));
  const claim = from.claim && path.join(options.mounts, 'claim', from.claim.claimName);
  const codeStart = await loadCodeStart(from, { ...fetcher, signal, claim });
  // The learner reads the weights.
  const kept = opened.move();
  return { data, codeStart, release: () => kept.disposeAsync() };
}

/** Notices when the shared data of a model change. */
export function watchFiles(model: TrainingModel, options: LoadFilesOptions, monotonic: () => number): DataWatch {
  const { data } = model.spec;
  const context = () => ({ dataDir: dataDirOf(options), uploads: options.uploads, ...volumesOf(model, options) });
  return new DataWatch({
    monotonic,
    everyMs: dataSourceOf(data.source)?.pollMs,
    mark: async (signal) => {
      await using fetcher = dataFetcher(options);
      return await dataFingerprint(data, { ...context(), ...fetcher, signal });
    },
    digest: async (signal) => {
      await using fetcher = dataFetcher(options);
      const loaded = await loadData(data, { ...context(), ...fetcher, scratch: options.scratch, signal });
      await loaded.release();
      return loaded.digest;
    },
  });
}

const dataDirOf = ({ dataDir }: LoadFilesOptions): string =>
  dataDir ?? fileURLToPath(new URL('../../../../data', import.meta.url));

/** A mounted ConfigMap comes before its copy, since Kubernetes updates it without the operator. */
function volumesOf(
  { uid, spec }: TrainingModel,
  options: LoadFilesOptions,
): Pick<SourceContext, 'mounts' | 'configMapCid'> {
  const { configMap, claim } = spec.data.source;
  const mounts = {
    configMap: configMap && path.join(options.mounts, 'configmap', configMap.name),
    claim: claim && path.join(options.mounts, 'claim', claim.claimName),
  };
  const needsCopy = mounts.configMap !== undefined && !existsSync(mounts.configMap);
  return { mounts, configMapCid: needsCopy ? options.configMapCidOf?.(uid) : undefined };
}

async function load(
  model: TrainingModel,
  options: LoadFilesOptions,
  { fetch, list, signal }: Pick<SourceContext, 'fetch' | 'list'> & { readonly signal: AbortSignal },
): Promise<LoadedData> {
  const { spec } = model;
  const { mounts, scratch, onProgress, limits, uploads } = options;
  const maxBytes = limits?.data.fileBytes;
  const common = { dataDir: dataDirOf(options), fetch, list, uploads, signal, scratch, onProgress, maxBytes };
  const { from, pretrained } = spec.architecture;
  const startClaim = from?.claim && path.join(mounts, 'claim', from.claim.claimName);
  // The buyer of a job must not choose how much memory is taken.
  const allowsLargeAdapter = pretrained?.lora !== undefined && limits === undefined;
  const start = from && (await loadStart(from, { fetch, list, signal, claim: startClaim, allowsLargeAdapter }));
  const ownFile = ownSourceOf(model, options);
  const ownReading = ownFile?.reading;
  const loadOwn = (source: OwnSource) =>
    source.load({
      ...common,
      // The progress is reported to other validators.
      onProgress: (progress) => onProgress?.({ ...progress, file: OWN_DATA }),
    });
  if (hasOwnProbe(spec.data)) {
    if (ownFile === undefined) throw noOwnData();
    // Without its digest, which is not compared, and by which others could confirm a guess of the file.
    const { file, release } = await loadOwn(ownFile);
    return { data: file, ownReading, release, start };
  }
  const { file: data, digest, release } = await loadData(spec.data, { ...common, ...volumesOf(model, options) });
  if (ownFile === undefined) return { data, digest, release, start };
  try {
    const own = await loadOwn(ownFile);
    const releaseBoth = async () => {
      await release();
      await own.release();
    };
    return { data, digest, ownData: own.file, ownReading, release: releaseBoth, start };
  } catch (error) {
    await release();
    throw error;
  }
}
