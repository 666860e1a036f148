import { dataOf, ownFileOf, type WrittenSpec } from '../../api/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { isTemporary } from './ordinals.ts';

/** Whether it is a temporary validator without own data for a Model that needs some. That is no fault, and nobody should send it any. */
export const onlyHoldsChunks = (node: ValidatorNode, spec: WrittenSpec): boolean =>
  isTemporary(node) &&
  spec.code === undefined &&
  dataOf(spec)?.partition === 'own' &&
  (node.spec.data?.claimName ?? node.spec.data?.configMap ?? ownFileOf(spec.data, node.metadata.name)) === undefined;
