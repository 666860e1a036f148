import type { ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { TEMPORARY } from '../labels.ts';

/** The ordinals of the validators that a fleet should have. */
export const wantedOrdinals = ({ spec }: ValidatorFleet): readonly number[] =>
  Array.from({ length: spec.replicas }, (_, index) => spec.ordinals.start + index);

/** Whether its fleet has added it beyond these ordinals, to hold the chunks while the others are replaced. */
export const isTemporary = ({ metadata }: Pick<ValidatorNode, 'metadata'>): boolean =>
  metadata.annotations?.[TEMPORARY] !== undefined;
