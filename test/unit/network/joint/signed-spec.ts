import { type ModelSpec, specOf } from '../../../../src/api/index.ts';
import { signedModelOf } from '../../../../src/network/joint/index.ts';

/** The complete spec that the validators of an owner get for an agreed one. */
export const withLocalFields = (spec: Readonly<Record<string, unknown>>, local: object | undefined): ModelSpec =>
  specOf(signedModelOf({ spec }, local));
