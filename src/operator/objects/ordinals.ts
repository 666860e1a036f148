import type { ValidatorFleet } from '../kinds.ts';

/** The ordinals of the validators that a fleet should have. */
export const wantedOrdinals = ({ spec }: ValidatorFleet): readonly number[] =>
  Array.from({ length: spec.replicas }, (_, index) => spec.ordinals.start + index);
