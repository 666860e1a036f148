/** Determines a model's input by a majority of validators, for versions whose manifest does not describe it. Pure. */
import { z } from 'zod';
import { Layers, ModelSpec } from '../../api/index.ts';
import { encodingSchema, featuresIn, type TableSchema, tableSchema } from '../../ml/data/index.ts';
import type { ModelInput } from '../../ml/learning/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';

const finite = z.number();
/** Number of columns of the input, with the limit for data files. */
const columns = z.int().min(1).max(10_000_000);

/** What one validator says about the input of a model. */
export const inputSchema = z.object({
  columns,
  shape: z.array(columns).max(4).optional(),
  layers: Layers.optional(),
  architecture: ModelSpec.shape.architecture.unwrap().optional(),
  scaling: z.union([
    z.object({ factor: finite, offset: z.undefined().optional() }),
    z.object({ factor: z.array(finite), offset: z.array(finite) }),
  ]),
  encoding: encodingSchema.optional(),
  classes: z.int().min(0).max(65_536).optional(),
  targetScaling: z.object({ offset: finite, factor: finite }).optional(),
  // A later release may describe tables in another way. Weights and scaling are usable without it.
  schema: tableSchema.optional().catch(undefined),
});
export type InputClaim = z.output<typeof inputSchema>;

/** How input rows are scaled, what their columns mean, and where that was read. */
export interface Input {
  readonly input: ModelInput;
  /** Names of columns and classes; absent if the data have none, or if validators disagree. Always from the validators. */
  readonly schema?: TableSchema;
  /** `charter`: from the signed spec of the model. `validators`: from the answers of validators, which are not signed. */
  readonly from: 'charter' | 'validators';
  readonly agreed: number;
  readonly asked: number;
}

/**
 * The input on which more than half of the validators agree. If the model's spec sets a scale, that one is used, since the spec is
 * signed.
 */
export function inputOf(claims: readonly InputClaim[], { spec }: CharterModel): Input | { readonly refusal: string } {
  if (claims.length === 0) {
    return { refusal: 'no validator has loaded the model, so the scaling of its input is unknown' };
  }
  // Validators of release 0.2.0 do not name the number of classes. They train only models whose spec has it.
  const inputs = claims
    .filter(isConsistent)
    .map(({ schema: _, classes, ...input }) => (spec.data?.classes === undefined ? { ...input, classes } : input));
  const agreeing = majorityOf(inputs, claims.length);
  const [input] = agreeing;
  if (input === undefined) return { refusal: 'validators disagree on how the input of the model is scaled' };
  const schemas = claims.flatMap(({ schema }) => (schema !== undefined && fits(schema, input.columns) ? [schema] : []));
  const [schema] = majorityOf(schemas, claims.length);
  const known = { ...(schema === undefined ? {} : { schema }), agreed: agreeing.length, asked: claims.length };
  const { scale } = spec.data ?? {};
  if (scale === undefined) return { input, from: 'validators', ...known };
  return { input: { ...input, scaling: { factor: Math.fround(1 / Number(scale)) } }, from: 'charter', ...known };
}

/** The largest group of equal values, or none if it is not more than half of `all`. */
function majorityOf<T>(values: readonly T[], all: number): readonly T[] {
  const groups = [...Map.groupBy(values, (value) => JSON.stringify(value)).values()];
  return groups.find((group) => group.length * 2 > all) ?? [];
}

const isConsistent = ({ columns: wide, shape, scaling }: InputClaim): boolean =>
  (shape === undefined || shape.reduce((product, side) => product * side, 1) === wide) &&
  (scaling.offset === undefined || (scaling.offset.length === wide && scaling.factor.length === wide));

const fits = (schema: TableSchema, features: number): boolean =>
  schema.columns.length === 0 || featuresIn(schema.columns) === features;
