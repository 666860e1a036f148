/** Determines what the weights of a version mean: from its manifest or, for manifests of format 1, from the present model. Pure. */
import { fieldAt, shortCid } from '../../api/index.ts';
import { isRecord } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { ModelError } from '../../ml/data/index.ts';
import { checkTensors, describeModel, descriptionOf, type ModelDescription } from '../../ml/learning/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { failed } from '../errors.ts';
import { type Input, inputOf } from './agree-input.ts';
import type { VerifiedVersion } from './choose-version.ts';

/** Of weights that a team's own code has trained. Only that code knows what they mean. */
export interface CodeDescription {
  readonly code: object;
}

export const isOfCode = (description: ModelDescription | CodeDescription): description is CodeDescription =>
  'code' in description;

/** The meaning of a version's weights, and where it was read. */
export interface Described {
  readonly description: ModelDescription | CodeDescription;
  /** `manifest`: the description is part of the signed version, so no validator was asked. */
  readonly input: Omit<Input, 'from' | 'schema' | 'input'> & {
    readonly from: Input['from'] | 'manifest';
    /** Absent for code. */
    readonly input?: Input['input'];
  };
}

interface DescribedModel extends Described {
  readonly description: ModelDescription;
}

/** Shown when a version of format 1 is pulled. */
export const UNDESCRIBED_WARNING =
  'This version has the manifest format of release 0.2.0, which does not say what its weights mean. Columns, scaling and class ' +
  'names are those of the present data. They are wrong if the data have changed since the version was certified.';

type Version = Pick<VerifiedVersion, 'version' | 'manifest' | 'claims'>;

/** @throws CommandError if the meaning is unknown, or if the tensors do not fit it */
export function describeVersion(verified: Version, model: CharterModel): Described {
  const { version, manifest, claims } = verified;
  if (manifest.v === 2 && model.base !== undefined && manifest.base?.toString() !== model.base.cid) {
    throw failed(
      `Version ${shortCid(version)} was not trained on the pretrained model that the charter names for model ${model.name}.`,
      'Use --version latest, or wait for the next version.',
    );
  }
  const code = manifest.v === 2 ? fieldAt(manifest.description, 'code') : undefined;
  if (isRecord(code)) return { description: { code }, input: { from: 'manifest', agreed: 0, asked: 0 } };
  try {
    const own = descriptionOf(manifest);
    const described = own === undefined ? fromPresent(claims, model) : fromManifest(own);
    const hasBase = manifest.v === 2 && manifest.base !== undefined;
    if (
      hasBase !== (described.description.architecture.pretrained !== undefined) ||
      manifest.tensors.some(({ dtype }) => dtype !== 'float32')
    )
      throw new ModelError('It has a base model that it does not describe, or tensors that are not float32.');
    if (!hasBase) checkTensors(described.description, manifest.tensors);
    return described;
  } catch (error) {
    if (!(error instanceof ModelError || error instanceof MalformedError)) throw error;
    if (manifest.v === 1) {
      throw failed(
        `Version ${shortCid(version)} does not fit the present spec and data of model ${model.name}, and its manifest does not ` +
          `describe the earlier ones. ${error.message}`,
        'Wait for the next version, or restore the spec and data that this version was trained with.',
      );
    }
    throw failed(
      `Version ${shortCid(version)} of model ${model.name} cannot be read by this release of murmur. ${error.message}`,
      'Use the release of murmur that the validators run.',
    );
  }
}

function fromManifest(description: ModelDescription): DescribedModel {
  const { columns, shape, scaling, architecture } = description;
  const input = {
    columns,
    scaling,
    ...(shape && { shape }),
    ...(architecture.layers && { layers: architecture.layers }),
  };
  return { description, input: { input, from: 'manifest', agreed: 0, asked: 0 } };
}

function fromPresent(claims: Version['claims'], model: CharterModel): DescribedModel {
  const agreed = inputOf(claims, model);
  if ('refusal' in agreed) {
    throw failed(`Model ${model.name} cannot be pulled: ${agreed.refusal}.`, 'Try again in a few seconds.');
  }
  const { schema, ...input } = agreed;
  return { description: describeModel(model.spec, { ...input.input, schema }), input };
}
