import type { Architecture } from '../../api/index.ts';
import { isRecord } from '../../lib/base/index.ts';

/** Validators build no model with more weights. */
export const MAX_AGREED_WEIGHTS = 48 * 1024 * 1024;
/** Size of the embedding in preset text. */
const TEXT_UNITS = 16;

function layersOf({ layers = [], keras }: Architecture): readonly unknown[] {
  if (keras === undefined) return layers;
  try {
    const { config } = JSON.parse(keras);
    const given: unknown = Array.isArray(config) ? config : config.layers;
    return Array.isArray(given) ? given : [];
  } catch {
    return []; // Validators refuse it, with a message that says more.
  }
}

/**
 * A lower bound of the weights in an architecture, from the widths of its layers. It finds enormous models without the code that builds
 * models, which the operator does not load. The command line and validators count exactly.
 */
export function leastWeights(architecture: Architecture): number {
  let total = (architecture.vocabulary ?? 0) * TEXT_UNITS;
  let width = 1;
  const layers = layersOf(architecture).filter(isRecord);
  const isSequential = layers.every(({ inbound_nodes }) => !Array.isArray(inbound_nodes) || inbound_nodes.length === 0);
  for (const { class_name, config } of layers) {
    const { units, filters, input_dim, output_dim } = isRecord(config) ? config : {};
    const outputs = units ?? filters ?? output_dim;
    if (class_name === 'Reshape') width = 1;
    if (typeof outputs !== 'number' || outputs < 1) continue;
    total += outputs * (class_name === 'Embedding' && typeof input_dim === 'number' ? Math.max(1, input_dim) : width);
    if (isSequential) width = outputs;
  }
  return total;
}
