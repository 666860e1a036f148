import type { Labels } from './dataset.ts';

/** The labels at these positions, in an array of the same type. */
export function labelsAt(labels: Labels, positions: Int32Array): Labels {
  const { length } = positions;
  const picked = labels instanceof Float32Array ? new Float32Array(length) : new Int32Array(length);
  for (let i = 0; i < length; i++) picked[i] = labels[positions[i] as number] as number;
  return picked;
}

/** Concatenates labels. The result has quantities if any part has. */
export function concatLabels(parts: readonly Labels[]): Labels {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const all = parts.some((part) => part instanceof Float32Array) ? new Float32Array(length) : new Int32Array(length);
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}
