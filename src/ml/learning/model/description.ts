import { z } from 'zod';
import {
  fieldAt,
  type ModelData,
  type ModelSpec,
  ModelSpec as Spec,
  TASK_NAMES,
  unknownFields,
  viewOf,
} from '../../../api/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { encodingSchema, tableSchema } from '../../data/index.ts';
import type { ModelInput } from '../types.ts';
import type { ModelDescription } from '../version-types.ts';

export type { ModelDescription };

const MAX_COLUMNS = 1024 * 1024;
const perColumn = z.array(z.number()).max(MAX_COLUMNS);

const descriptionSchema: z.ZodType<ModelDescription> = z.object({
  task: z.enum(TASK_NAMES),
  architecture: Spec.shape.architecture,
  classes: z.int().min(0).max(65_536),
  columns: z.int().min(1).max(MAX_COLUMNS),
  shape: z.array(z.int().min(1).max(65_536)).min(1).max(4).exactOptional(),
  scaling: z.union([z.object({ factor: perColumn, offset: perColumn }), z.object({ factor: z.number() })]),
  encoding: encodingSchema.exactOptional(),
  schema: tableSchema.exactOptional(),
  targetScaling: z
    .object({ offset: z.number(), factor: z.number(), nonNegative: z.literal(true).exactOptional() })
    .exactOptional(),
  text: z.array(z.string().max(253)).min(1).max(16).exactOptional(),
  tokenization: z.literal(3).exactOptional(),
});

/** Describes the model that a learner trains. The result is plain JSON, and equal on all validators with the same spec and data. */
export function describeModel(
  spec: Pick<ModelSpec, 'task' | 'architecture'> & { readonly data?: Pick<ModelData, 'classes' | 'text'> | undefined },
  { architecture, layers, classes, columns, shape, scaling, encoding, schema, targetScaling, tokenization }: ModelInput,
): ModelDescription {
  // A restored head is described like any other.
  const { from, ...head } = viewOf(spec, 'training').architecture ?? {};
  const stated = head.pretrained === undefined ? spec.architecture : head;
  const description = {
    task: spec.task ?? 'classification',
    architecture: architecture ?? (layers === undefined ? stated : { layers }),
    classes: classes ?? spec.data?.classes ?? 0,
    columns,
    shape,
    scaling,
    encoding,
    schema,
    targetScaling,
    text: spec.data?.text,
    tokenization,
  };
  return JSON.parse(JSON.stringify(description)) as ModelDescription;
}

/** The description in a manifest; undefined for manifests of format 1, which have none. @throws MalformedError */
export function descriptionOf(manifest: {
  readonly v: number;
  readonly description?: unknown;
}): ModelDescription | undefined {
  if (manifest.description === undefined) return undefined;
  const [unknown] = unknownFields({ architecture: fieldAt(manifest.description, 'architecture') });
  if (unknown !== undefined)
    throw new MalformedError('the description of a model', `${unknown.slice(0, 200)} needs a newer release`);
  const parsed = descriptionSchema.safeParse(manifest.description);
  if (parsed.success) return parsed.data;
  throw new MalformedError('the description of a model', z.prettifyError(parsed.error).slice(0, 200));
}
