import type { LayerSizes } from '../../api/index.ts';
import { elementsOf, FLOAT_BYTES, type Graph, GraphBuilder } from '../graph/index.ts';
import { checkSettings, type Spec } from './check-settings.ts';
import { type Checkpoint, openCheckpoint } from './checkpoint/index.ts';
import { chatTemplateOf, openDecoder } from './decoder/index.ts';
import { openEncoder } from './encoder/index.ts';
import { costsOf } from './lora/index.ts';

/** What a checkpoint is. */
export interface CheckpointInfo {
  /** `model_type` in config.json. */
  readonly family: string;
  readonly modality: 'text' | 'image';
  /** The size of an embedding, or of a decoder's hidden state. */
  readonly dimensions: number;
  /** The floating-point numbers in its files. */
  readonly parameters: number;
  /** Present for a decoder with a chat template. */
  readonly chat?: true;
  readonly sizes: LayerSizes;
}

type Kind = Pick<CheckpointInfo, 'modality' | 'dimensions' | 'chat' | 'sizes'>;

/** The matrices of a graph, in float32. */
const matrixBytes = (graph: Graph): number => costsOf(graph).work * FLOAT_BYTES.float32;

/**
 * Checks that the model in a folder can do what a spec asks of it, without loading its weights.
 * @throws PretrainedError
 */
export async function inspectCheckpoint(folder: string, spec: Spec): Promise<CheckpointInfo> {
  const checkpoint = await openCheckpoint(folder);
  const { family, tensors } = checkpoint;
  const isEncoder = (await checkSettings(checkpoint, spec)) === 'encoder';
  const kind = await (isEncoder ? inspectEncoder(checkpoint, spec) : inspectDecoder(checkpoint, spec));
  return { family, ...kind, parameters: [...tensors.values()].reduce((sum, { shape }) => sum + elementsOf(shape), 0) };
}

async function inspectDecoder(checkpoint: Checkpoint, { architecture }: Spec): Promise<Kind> {
  const model = await openDecoder(checkpoint);
  const g = new GraphBuilder();
  const { hidden, logits } = model.forward(g, architecture.pretrained?.lora);
  const blocks = matrixBytes(g.build({ hidden }));
  const { layers } = model;
  const sizes = {
    layers,
    layerBytes: blocks / layers,
    headBytes: matrixBytes(g.build({ all: logits(hidden) })) - blocks,
  };
  const hasTemplate = (architecture.pretrained?.chatTemplate ?? (await chatTemplateOf(checkpoint))) !== undefined;
  return { modality: 'text', dimensions: model.hiddenSize, sizes, ...(hasTemplate && { chat: true }) };
}

async function inspectEncoder(checkpoint: Checkpoint, spec: Spec): Promise<Kind> {
  const model = await openEncoder(checkpoint);
  const g = new GraphBuilder();
  const { embeddings, blockInputs } = model.forward(g, spec.architecture.pretrained?.lora);
  const layers = blockInputs.length;
  const sizes = { layers, layerBytes: Math.ceil(matrixBytes(g.build({ embeddings })) / layers), headBytes: 0 };
  return { modality: model.modality, dimensions: model.dimensions, sizes };
}
