/** What a model of an agreement costs each validator, and what it makes them download. */
import { codeMemoryBytes, DEFAULT_HUB, ModelSpec, urlsOf, weightsIn } from '../../api/index.ts';
import { reasonOf } from '../../client/errors.ts';
import { systemClock } from '../../lib/base/index.ts';
import { declaredEncoding, declaredFeatures, ModelError } from '../../ml/data/index.ts';
import { graphOf } from '../../ml/learning/index.ts';
import type { PretrainedSource } from '../../ml/pretrained/index.ts';
import { type AgreedModel, fromAgreed, modelProblems, printable } from '../../network/joint/index.ts';
import type { Io } from '../io.ts';

/** The memory of a validator without any model. */
export const PROCESS_BYTES = 250 * 2 ** 20;
const HUB_TIMEOUT_MS = 15_000;

export interface ModelSize {
  readonly weights?: number;
  /** Of one version, or of the files of a pretrained model. */
  readonly bytes: number;
  /** What it adds to the memory of a validator, in bytes. */
  readonly memory: number;
  /** The part of that for training LoRA adapters. */
  readonly training?: number;
}

export interface ModelCost {
  /** Why the model cannot be agreed to. */
  readonly problems: readonly string[];
  /** URLs. */
  readonly downloads: readonly string[];
  /** Its size, or why that is not known. */
  readonly size: ModelSize | string;
}

/** The size of a pretrained model, or why it is not known. */
export type MeasureBase = (spec: ModelSpec) => Promise<ModelSize | string>;

export async function costOf(model: AgreedModel, measureBase: MeasureBase): Promise<ModelCost> {
  const problems = modelProblems(model.spec);
  if (problems.length > 0) return { problems, downloads: [], size: 'it is refused' };
  const spec = ModelSpec.parse(fromAgreed(model.spec));
  const { pretrained } = spec.architecture;
  const hub = pretrained && `${pretrained.endpoint ?? DEFAULT_HUB}/${pretrained.hub} at commit ${pretrained.revision}`;
  const downloads = [hub, ...urlsOf(spec).map(([, url]) => url)].filter((url) => url !== undefined);
  if (spec.code?.tensors !== undefined) {
    const weights = weightsIn(spec.code.tensors);
    const memory = codeMemoryBytes(weights) - PROCESS_BYTES;
    return { problems, downloads, size: { weights, bytes: 4 * weights, memory } };
  }
  if (pretrained !== undefined) return { problems, downloads, size: await measureBase(spec) };
  try {
    const weights = weightsOf(spec);
    if (weights === undefined) return { problems, downloads, size: 'it depends on files, and is at most 192 MiB' };
    return { problems, downloads, size: { weights, bytes: 4 * weights, memory: 12 * 4 * weights } };
  } catch (error) {
    if (!(error instanceof ModelError)) throw error;
    return { problems: [printable(error.message)], downloads, size: 'it is refused' };
  }
}

const product = (sides: readonly number[]): number => sides.reduce((all, side) => all * side, 1);

/** Undefined unless the spec declares the layers, the records and the classes. @throws ModelError */
function weightsOf({ task, architecture, data }: ModelSpec): number | undefined {
  const { schema, shape } = data ?? {};
  const declared = data?.schema?.columns && declaredFeatures(data);
  const features = declared?.reduce((sum, { categories }) => sum + (categories?.length ?? 1), 0);
  const columns = features ?? (shape && product(shape));
  const classes = task === 'regression' ? 0 : (schema?.classes?.length ?? data?.classes);
  if (architecture.from !== undefined || columns === undefined || classes === undefined) return undefined;
  const encoding = architecture.preset === 'tabular' ? declared && declaredEncoding(declared) : undefined;
  const { layers } = graphOf({ task, architecture, classes, columns, shape, encoding });
  return layers.flatMap(({ weights }) => weights).reduce((sum, weight) => sum + product(weight.shape), 0);
}

/** Reads only the list of files and the headers of the weights. @throws PretrainedError */
export async function sizeOfBase(source: PretrainedSource, spec: ModelSpec, signal: AbortSignal): Promise<ModelSize> {
  const { filesBytes, readSourceHeader } = await import('../../ml/pretrained/index.ts');
  const { layoutOfHeaders } = await import('../../ml/downloads/index.ts');
  const { modelMemory } = await import('../../validator/index.ts');
  const pin = await source.pin({ signal });
  const layout = await layoutOfHeaders(pin, (file) => readSourceHeader(source, pin, file, signal));
  const { serving, training } = modelMemory({ spec, layout });
  return { bytes: filesBytes(pin), memory: serving + training, ...(training > 0 && { training }) };
}

/** Asks the default hub only: nothing is sent to an address that another owner has chosen before the administrator agrees. */
export const askHub =
  (io: Io): MeasureBase =>
  async (spec) => {
    const { hub = '', revision, endpoint = DEFAULT_HUB } = spec.architecture.pretrained ?? {};
    if (endpoint !== DEFAULT_HUB) return `only ${DEFAULT_HUB} is asked before you agree`;
    const { hubSource } = await import('../../ml/pretrained/index.ts');
    const { hubFetcher } = await import('../../ml/downloads/index.ts');
    await using fetcher = hubFetcher(io.env);
    const { fetch } = fetcher;
    const source = hubSource({ repository: hub, revision, token: async () => undefined, fetch, clock: systemClock });
    try {
      const signal = AbortSignal.any([io.signal, AbortSignal.timeout(HUB_TIMEOUT_MS)]);
      return await sizeOfBase(source, spec, signal);
    } catch (error) {
      io.signal.throwIfAborted();
      return reasonOf(error);
    }
  };
