/** What a worker needs to build the model of its host without the data. */
import { z } from 'zod';
import { ModelSpec, TASK_NAMES } from '../../../api/index.ts';
import { deepEqual, errorMessage } from '../../../lib/base/index.ts';
import { encodingSchema, ModelError } from '../../data/index.ts';
import { MAX_SETUP_BYTES } from './types.ts';

/** Changes whenever the bytes of a setup, a task or a result get another meaning. */
const FORMAT = 1;
const MAX_COLUMNS = 2 ** 24;
const MAX_CLASSES = 65_536;

const setupSchema = z.strictObject({
  format: z.literal(FORMAT),
  name: z.string().regex(/^[-.\w]{1,253}$/),
  spec: z.strictObject({
    task: z.enum(TASK_NAMES).optional(),
    architecture: ModelSpec.shape.architecture,
    learning: ModelSpec.shape.learning,
  }),
  weights: z.int().min(1),
  columns: z.int().min(1).max(MAX_COLUMNS),
  shape: z.array(z.int().min(1).max(MAX_COLUMNS)).max(4).readonly().optional(),
  encoding: encodingSchema.optional(),
  classes: z.int().min(0).max(MAX_CLASSES),
  classWeights: z.array(z.number().min(0)).max(MAX_CLASSES).optional(),
  targetScaling: z.object({ offset: z.number(), factor: z.number() }).optional(),
  /** For LoRA: the tokens of the longest row, and the rows of an epoch. */
  adapter: z.object({ longest: z.int().min(1).max(MAX_COLUMNS), rows: z.int().min(1) }).optional(),
});
export type Setup = Omit<z.output<typeof setupSchema>, 'format'>;

/** The part of a setup that only the preparation of a model knows. */
export type Blueprint = Pick<Setup, 'spec' | 'shape' | 'encoding' | 'adapter'>;

/** Leaves out what steps do not depend on, and what names URLs, volumes, Secrets or classes. */
export function writeTaskSetup({ spec, ...setup }: Setup): Uint8Array {
  const { from, pretrained, ...layers } = spec.architecture;
  const { classWeights, validatorSelector, workers, ...learning } = spec.learning;
  const architecture = pretrained
    ? { pretrained: { claim: { claimName: 'base' }, lora: pretrained.lora, quantize: pretrained.quantize } }
    : layers;
  const json = { format: FORMAT, ...setup, spec: { task: spec.task, architecture, learning } };
  return new TextEncoder().encode(JSON.stringify(json));
}

/** Reads untrusted bytes. @throws ModelError */
export function readTaskSetup(bytes: Uint8Array): Setup {
  if (bytes.length > MAX_SETUP_BYTES)
    throw invalid('setup', `it has ${bytes.length} bytes, but the limit is ${MAX_SETUP_BYTES}`);
  let setup: Setup;
  try {
    setup = setupSchema.parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch (error) {
    const why = error instanceof z.ZodError ? z.prettifyError(error) : errorMessage(error);
    throw invalid(
      'setup',
      why
        .slice(0, 200)
        .replace(/[^!-~]+/g, ' ')
        .trim(),
    );
  }
  const { architecture, learning } = setup.spec;
  if ((architecture.from ?? learning.privacy ?? learning.audit) !== undefined)
    throw invalid('setup', 'it has architecture.from, learning.privacy or learning.audit');
  return setup;
}

/**
 * Whether two setups are of one Model, with the same optimizer. Their bytes may differ, since a learner keeps running when settings such as
 * its target change.
 * @throws ModelError
 */
export function isSameTraining(one: Uint8Array, other: Uint8Array): boolean {
  const [a, b] = [one, other].map(readTaskSetup).map(({ spec: { learning, ...spec }, ...setup }) => {
    const { optimizer, batchSize, gradientAccumulationSteps } = learning;
    return { ...setup, ...spec, optimizer, batchSize, gradientAccumulationSteps };
  });
  return deepEqual(a, b);
}

export const invalid = (what: 'setup' | 'task', why: string): ModelError =>
  new ModelError(`The ${what} of the host is invalid: ${why}. Host and worker must run the same release.`);
