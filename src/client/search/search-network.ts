/** Searches the models of one network by asking one of its validators. */
import { z } from 'zod';
import { type ClassSummary, METRIC_NAMES, type Metrics, shortCid, type VersionFigures } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { withSource } from '../errors.ts';
import { fetchJson, type Pod } from '../pod/exchange.ts';
import { count, printableText } from '../pod/shapes.ts';

const metricsSchema: z.ZodType<Metrics> = z.object(
  Object.fromEntries(METRIC_NAMES.map((name) => [name, z.number().exactOptional()])),
);

/** Answer of `GET /v1/models` of a validator. */
const indexSchema = z.object({
  models: z
    .array(
      z.object({
        name: printableText(253),
        uid: printableText(64),
        task: printableText(2200),
        architecture: printableText(2200),
        labels: z.record(printableText(317), printableText(63)),
        age: count,
        accuracy: z.number().min(0).max(1).optional(),
        certified: z
          .object({
            cid: printableText(128),
            age: count,
            voters: count,
            at: printableText(64).optional(),
            bytes: count.optional(),
            chunks: count.optional(),
          })
          .optional(),
        served: z.object({ cid: printableText(128), age: count, metrics: metricsSchema.optional() }).optional(),
        base: z.object({ cid: printableText(128), bytes: count, chunks: count }).optional(),
        holders: z.object({ validators: count, everyChunk: count, names: z.array(printableText(253)).max(2000) }),
      }),
    )
    .max(256),
});

/** A model that was found, with the fields of `-o json`. */
export interface FoundModel {
  readonly namespace: string;
  readonly network: string;
  readonly name: string;
  readonly task: string;
  readonly architecture: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly updates: number;
  /** Of the weights in training: the lowest accuracy of any validator, 0..1. */
  readonly accuracy?: number | undefined;
  /** Of the weights in training, from the Model's status. Absent if it has none. */
  readonly metrics?: Metrics;
  /** What `f1` is about, from the Model's status. */
  readonly classes?: ClassSummary;
  /** The certified version that answers requests. Its metrics are empty until it is measured. */
  readonly servedVersion?: Omit<VersionFigures, 'updates'>;
  readonly version?: {
    readonly cid: string;
    readonly short: string;
    readonly updates: number;
    /** Number of signatures in its certificate. */
    readonly certifiedBy: number;
    readonly certifiedAt?: string | undefined;
    readonly bytes?: number | undefined;
    readonly chunks?: number | undefined;
  };
  /** The version with the files of a pretrained model. */
  readonly base?: { readonly cid: string; readonly short: string; readonly bytes: number; readonly chunks: number };
  readonly holders: {
    readonly validators: number;
    readonly everyChunk: number;
    readonly names: readonly string[];
  };
}

/** The models found in one network. */
export interface Found {
  readonly models: readonly FoundModel[];
  /** The pod that answered. */
  readonly validator: string;
}

/** Asks pods one after the other until one answers. If none does, returns the reasons. */
export async function searchNetwork(
  where: Omit<Pod, 'pod'> & { readonly network: string; readonly pods: readonly string[] },
  words: readonly string[],
  signal: AbortSignal,
): Promise<Found | { readonly refusals: readonly string[] }> {
  const { transport, namespace, network, pods } = where;
  const refusals: string[] = [];
  for (const pod of pods) {
    const path = `/v1/models?q=${encodeURIComponent(words.join(' '))}`;
    const response = await fetchJson({ transport, namespace, pod }, path, indexSchema, signal);
    if ('refusal' in response) {
      refusals.push(withSource(pod, response.refusal));
      continue;
    }
    const models = response.value.models.map(
      ({ name, task, architecture, labels, age, accuracy, certified, served, base, holders }) => ({
        namespace,
        network,
        name,
        task,
        architecture,
        labels,
        updates: age,
        ...defined({ accuracy }),
        ...(certified && {
          version: defined({
            cid: certified.cid,
            short: shortCid(certified.cid),
            updates: certified.age,
            certifiedBy: certified.voters,
            certifiedAt: certified.at,
            bytes: certified.bytes,
            chunks: certified.chunks,
          }),
        }),
        ...(served && {
          servedVersion: {
            cid: served.cid,
            short: shortCid(served.cid),
            age: served.age,
            metrics: served.metrics ?? {},
          },
        }),
        ...(base && { base: { ...base, short: shortCid(base.cid) } }),
        holders,
      }),
    );
    return { models, validator: pod };
  }
  return { refusals };
}
