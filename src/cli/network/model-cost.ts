/** What a model of an agreement costs each validator, and what it makes them download. */
import { DEFAULT_HUB, ModelSpec, type Pretrained } from '../../api/index.ts';
import { systemClock } from '../../base/index.ts';
import { ModelError } from '../../data/index.ts';
import { type AgreedModel, modelProblems, printable } from '../../joint/index.ts';
import { graphOf } from '../../learning/index.ts';
import { reasonOf } from '../errors.ts';
import type { Io } from '../io.ts';

const MB = 1_000_000;
const HUB_TIMEOUT_MS = 15_000;

export interface ModelCost {
  /** Why the model cannot be agreed to. */
  readonly problems: readonly string[];
  /** URLs. */
  readonly downloads: readonly string[];
  /** Its size, or why that is not known. */
  readonly size: { readonly weights?: number; readonly bytes: number; readonly memory: number } | string;
}

/** Bytes of the files of a pretrained model, or why they are not known. */
export type MeasureBase = (pretrained: Pretrained) => Promise<number | string>;

export async function costOf(model: AgreedModel, measureBase: MeasureBase): Promise<ModelCost> {
  const problems = modelProblems(model.spec);
  if (problems.length > 0) return { problems, downloads: [], size: 'it is refused' };
  const spec = ModelSpec.parse(model.spec);
  const { pretrained, from } = spec.architecture;
  const hub = pretrained && `${pretrained.endpoint ?? DEFAULT_HUB}/${pretrained.hub} at commit ${pretrained.revision}`;
  const downloads = [hub, from?.url, spec.data?.source.url].filter((url) => url !== undefined);
  if (pretrained !== undefined) {
    const bytes = await measureBase(pretrained);
    // The rules of thumb for memory are those of the documentation.
    return { problems, downloads, size: typeof bytes === 'string' ? bytes : { bytes, memory: 250 * MB + 1.3 * bytes } };
  }
  try {
    const weights = weightsOf(spec);
    if (weights === undefined) return { problems, downloads, size: 'it depends on files, and is at most 192 MiB' };
    return { problems, downloads, size: { weights, bytes: 4 * weights, memory: 200 * MB + 12 * 4 * weights } };
  } catch (error) {
    if (!(error instanceof ModelError)) throw error;
    return { problems: [printable(error.message)], downloads, size: 'it is refused' };
  }
}

const product = (sides: readonly number[]): number => sides.reduce((all, side) => all * side, 1);

/** Undefined unless the spec declares the layers, the records and the classes. @throws ModelError */
function weightsOf({ task, architecture, data }: ModelSpec): number | undefined {
  const { schema, shape } = data ?? {};
  const features = schema?.columns?.reduce((sum, { categories }) => sum + (categories?.length ?? 1), 0);
  const columns = features ?? (shape && product(shape));
  const classes = task === 'regression' ? 0 : (schema?.classes?.length ?? data?.classes);
  if (architecture.from !== undefined || columns === undefined || classes === undefined) return undefined;
  const { layers } = graphOf({ task, architecture, classes, columns, shape });
  return layers.flatMap(({ weights }) => weights).reduce((sum, weight) => sum + product(weight.shape), 0);
}

/** Asks the default hub only: nothing is sent to an address that another owner has chosen before the administrator agrees. */
export const askHub =
  (io: Io): MeasureBase =>
  async ({ hub = '', revision, endpoint = DEFAULT_HUB }) => {
    if (endpoint !== DEFAULT_HUB) return `only ${DEFAULT_HUB} is asked before you agree`;
    const { filesBytes, hubSource } = await import('../../pretrained/index.ts');
    const { hubFetcher } = await import('../../validator/index.ts');
    await using fetcher = hubFetcher(io.env);
    const { fetch } = fetcher;
    const source = hubSource({ repository: hub, revision, token: async () => undefined, fetch, clock: systemClock });
    try {
      const signal = AbortSignal.any([io.signal, AbortSignal.timeout(HUB_TIMEOUT_MS)]);
      return filesBytes(await source.pin({ checkFamily: () => undefined, signal }));
    } catch (error) {
      io.signal.throwIfAborted();
      return reasonOf(error);
    }
  };
