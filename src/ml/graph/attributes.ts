import type { OnnxNode } from './onnx-protobuf.ts';

/** Typed access to the attributes of a node. */
type Attributed = Pick<OnnxNode, 'attributes'>;

/** An integer or a float; undefined if the node does not have it. */
export function numberOf({ attributes }: Attributed, name: string): number | undefined {
  const value = attributes[name];
  if (typeof value === 'number') return value;
  return typeof value === 'object' && 'float' in value ? value.float : undefined;
}

export function intsOf({ attributes }: Attributed, name: string): readonly number[] {
  const value = attributes[name];
  return typeof value === 'object' && 'ints' in value ? value.ints : [];
}

/** The constants in the approximation of GELU with tanh. */
export const GELU_TANH = { scale: Math.sqrt(2 / Math.PI), cubic: 0.044715 } as const;
