import { createHash } from 'node:crypto';
import { CID } from 'multiformats/cid';
import { HeldOutHistory, hasOwnProbe, type TrainingSpec } from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import {
  describeModel,
  type Learner,
  type ModelInput,
  sha256OfJson,
  specSha256Of,
  validationSha256Of,
} from '../../../ml/learning/index.ts';
import type { Provenance } from '../../../network/chunks/index.ts';
import type { LoadedData } from '../learner/start-learner.ts';

/** What is trained, on which data and how. It is equal on all validators with the same spec and data, and versions carry it. */
export type TrainingRun = Pick<Provenance, 'description' | 'sha256' | 'base' | 'heldOut' | 'rollbacks'>;

/** What a manifest or a run says about its held-out rows; undefined if it says nothing that this release understands. */
export const heldOutOf = (run: TrainingRun | undefined): HeldOutHistory | undefined =>
  HeldOutHistory.safeParse(run?.heldOut).data;

/**
 * @param dataSha256 see {@link dataSha256Of}
 * @param base CID of the pretrained model, if there is one
 */
export function trainingRunOf(spec: TrainingSpec, input: ModelInput, dataSha256: string, base?: string): TrainingRun {
  const run = runWith({ ...describeModel(spec, input) }, spec, dataSha256, base);
  if (input.isVetted !== true) return run;
  // A run of release 0.6.0 may have ended. With another digest it goes on, until a version without the values of few people is the best.
  return { ...run, sha256: { ...run.sha256, validation: sha256OfJson([run.sha256.validation, 'vetted']) } };
}

/** The run of a learner that is ready. Of the model of `code`, only the digest of its frozen tensors and its method are known. */
export function runOfLearner(
  spec: TrainingSpec,
  { input, code }: Pick<Learner, 'input' | 'code'>,
  dataSha256: string,
  base?: string,
): TrainingRun | undefined {
  if (code === undefined) return input && trainingRunOf(spec, input, dataSha256, base);
  return runWith(codeDescriptionOf(code), spec, dataSha256);
}

export const codeDescriptionOf = (code: Learner['code']) => ({
  code: { ...(code?.frozen !== undefined && { frozen: code.frozen }), ...code?.method },
});

function runWith(
  description: TrainingRun['description'],
  spec: TrainingSpec,
  dataSha256: string,
  base?: string,
): TrainingRun {
  return {
    description,
    sha256: {
      spec: specSha256Of(spec),
      data: dataSha256,
      validation: validationSha256Of(spec),
    },
    ...(base === undefined ? {} : { base: CID.parse(base) }),
  };
}

/** Adds the held-out rows. Unless they are those of release 0.3.0, they change the digest, so that no release compares losses on different rows. */
export function withHeldOut(run: TrainingRun, heldOut: HeldOutHistory, isByPosition: boolean): TrainingRun {
  const validation = isByPosition ? run.sha256.validation : sha256OfJson([run.sha256.validation, heldOut.split]);
  return { ...run, heldOut, sha256: { ...run.sha256, validation } };
}

/** Each rollback behind a convicted worker begins a run, so it changes the digests that tell runs apart. */
export const digestAfter = (rollbacks: number, digest: string): string =>
  rollbacks === 0 ? digest : sha256OfJson([digest, rollbacks]);

/** Losses are compared anew too, or a withdrawn version would stay the best. */
export function withRollbacks(run: TrainingRun, rollbacks: number): TrainingRun {
  if (rollbacks === 0) return run;
  const { spec, data, validation } = run.sha256;
  const sha256 = { spec: digestAfter(rollbacks, spec), data, validation: digestAfter(rollbacks, validation) };
  return { ...run, rollbacks, sha256 };
}

/** Whether validation losses of two runs can be compared: model, data and validation rows are the same. Hyperparameters may differ. */
export const isComparable = (a: TrainingRun, b: TrainingRun): boolean =>
  a.sha256.data === b.sha256.data &&
  a.sha256.validation === b.sha256.validation &&
  hasSameBase(a, b) &&
  deepEqual(a.description, b.description);

export const hasSameBase = (a: TrainingRun, b: TrainingRun): boolean => a.base?.toString() === b.base?.toString();

/** The digest of the shared data. If there are none, it is the same on all validators and says nothing about their rows. */
export function dataSha256Of(model: TrainingSpec, { digest, data }: LoadedData): string {
  // The code chooses the rows. So other code counts as other data, and its rounds count anew.
  if (model.code !== undefined) return validationSha256Of(model);
  const { data: spec } = model;
  if (hasOwnProbe(spec)) return sha256OfJson(spec.source);
  // Only a built-in dataset has neither, and it is in memory.
  const known = digest ?? spec.sha256?.toLowerCase();
  if (known !== undefined) return known;
  return data instanceof Uint8Array ? sha256Of(data) : sha256OfJson(spec.source);
}

/** Code that has come to exchange further tensors begins with its first weights, so its rounds count anew, as those of other code do. */
export const withAdopted = (dataSha256: string, { code }: Pick<Learner, 'code'>): string =>
  code?.method?.adopted === undefined ? dataSha256 : sha256OfJson([dataSha256, code.method.adopted]);

const sha256Of = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
