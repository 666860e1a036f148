import type { LayerSizes, ModelSpec } from '../api/index.ts';
import { elementsOf, FLOAT_BYTES, type Graph, GraphBuilder } from '../graph/index.ts';
import { type Checkpoint, openCheckpoint } from './checkpoint/index.ts';
import { chatTemplateOf, DECODER_FAMILIES, openDecoder } from './decoder/index.ts';
import { ENCODER_FAMILIES, type EncoderModel, openEncoder } from './encoder/index.ts';
import { PretrainedError } from './errors.ts';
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

type Spec = Pick<ModelSpec, 'task' | 'architecture' | 'data'>;
type Kind = Pick<CheckpointInfo, 'modality' | 'dimensions' | 'chat' | 'sizes'>;

/** The matrices of a graph, in float32. */
const matrixBytes = (graph: Graph): number => costsOf(graph).work * FLOAT_BYTES.float32;

const refusal = (message: string): PretrainedError => new PretrainedError('PretrainedUnsupported', message);

/**
 * Checks that the model in a folder can do what a spec asks of it, without loading its weights.
 * @throws PretrainedError
 */
export async function inspectCheckpoint(folder: string, spec: Spec): Promise<CheckpointInfo> {
  const checkpoint = await openCheckpoint(folder);
  const { family, tensors } = checkpoint;
  const isEncoder = ENCODER_FAMILIES.includes(family);
  if (!isEncoder && !DECODER_FAMILIES.some((one) => one === family)) {
    throw refusal(
      `config.json has the model_type ${JSON.stringify(family)}, which is not supported. ` +
        `Use an encoder (${ENCODER_FAMILIES.join(', ')}) or a decoder (${DECODER_FAMILIES.join(', ')}).`,
    );
  }
  const kind = await (isEncoder ? inspectEncoder(checkpoint, spec) : inspectDecoder(checkpoint, spec));
  return { family, ...kind, parameters: [...tensors.values()].reduce((sum, { shape }) => sum + elementsOf(shape), 0) };
}

async function inspectDecoder(checkpoint: Checkpoint, { task = 'classification', architecture }: Spec): Promise<Kind> {
  if (task !== 'generation') {
    throw refusal(
      `A ${checkpoint.family} model generates text, and cannot be used for ${task}. ` +
        `Set task: generation, or use an encoder (${ENCODER_FAMILIES.join(', ')}).`,
    );
  }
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
  const hasTemplate = (await chatTemplateOf(checkpoint)) !== undefined;
  return { modality: 'text', dimensions: model.hiddenSize, sizes, ...(hasTemplate && { chat: true }) };
}

async function inspectEncoder(checkpoint: Checkpoint, spec: Spec): Promise<Kind> {
  if (spec.task === 'generation') {
    throw refusal(
      `A ${checkpoint.family} model is an encoder, and cannot generate text. ` +
        `Set task: embedding, or use a decoder (${DECODER_FAMILIES.join(', ')}).`,
    );
  }
  const model = await openEncoder(checkpoint);
  const g = new GraphBuilder();
  const { embeddings, blockInputs } = model.forward(g, spec.architecture.pretrained?.lora);
  const layers = blockInputs.length;
  const sizes = { layers, layerBytes: Math.ceil(matrixBytes(g.build({ embeddings })) / layers), headBytes: 0 };
  const problem = misfitOf(model, spec);
  if (problem !== undefined) throw refusal(problem);
  return { modality: model.modality, dimensions: model.dimensions, sizes };
}

function misfitOf({ modality, classifier }: EncoderModel, { task = 'classification', data }: Spec): string | undefined {
  if (data !== undefined) {
    if (modality === 'image' && data.text !== undefined)
      return 'data.text is set, but the model reads images. Remove data.text, or use a model that reads text.';
    if (modality === 'text' && data.text === undefined)
      return 'The model reads text, but data.text is not set. Set it to the names of the columns with text.';
    return undefined;
  }
  if (task === 'embedding') return undefined;
  if (classifier === undefined)
    return `The model has no classifier, which task: ${task} needs. Set data to train a head, or set task: embedding.`;
  const isRegression = classifier.activation === 'none';
  if (isRegression === (task === 'regression')) return undefined;
  return isRegression
    ? 'The model predicts numbers, not classes. Set task: regression, or set data to train a new head.'
    : 'The model predicts classes, not numbers. Set task: classification, or set data to train a new head.';
}
