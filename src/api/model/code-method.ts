/** What code tells at its start about how its weights are combined and used. All members must have the same. */
import { createHash } from 'node:crypto';
import { z } from 'zod';

const share = z.number().min(0).lt(1);

/** Turns the average change of a round into the step of the common weights, as Flower's FedAvgM, FedAdam, FedYogi and FedAdagrad do. */
export const ServerOptimizer = z.object({
  kind: z.enum(['momentum', 'adam', 'yogi', 'adagrad']),
  rate: z.number().positive().max(1e6),
  beta1: share,
  beta2: share.exactOptional(),
  tau: z.number().positive().max(1e6).exactOptional(),
});
export type ServerOptimizer = z.output<typeof ServerOptimizer>;

/** The exchanged tensors are an adapter of peft with this name, and with these fields of adapter_config.json. */
export const CodeAdapter = z.object({ name: z.string().min(1).max(64), config: z.record(z.string(), z.json()) });
export type CodeAdapter = z.output<typeof CodeAdapter>;

export const CodeMethod = z.object({
  server: ServerOptimizer.exactOptional(),
  adapter: CodeAdapter.exactOptional(),
  /** Some trained tensors stay at each site. */
  hasLocal: z.literal(true).exactOptional(),
  /** So many tensors are exchanged only since they have changed. With each such change, the rounds count anew. */
  adopted: z.int().min(1).exactOptional(),
});
export type CodeMethod = z.output<typeof CodeMethod>;

/** Undefined for plain FedAvg of a whole model. */
export function methodDigestOf({ server, adapter, hasLocal }: CodeMethod = {}): string | undefined {
  if ((server ?? adapter ?? hasLocal) === undefined) return undefined;
  const sorted = (_: string, value: unknown): unknown =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value;
  return createHash('sha256').update(JSON.stringify({ server, adapter, hasLocal }, sorted)).digest('hex');
}
