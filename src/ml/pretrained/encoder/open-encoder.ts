import { z } from 'zod';
import type { Lora } from '../../../api/index.ts';
import { ENCODER_TOKENIZATION, type Tokenization } from '../../../lib/base/index.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import { Layers } from '../checkpoint/layers.ts';
import { PretrainedError } from '../errors.ts';
import { bert } from './bert.ts';
import { classifierOf } from './classifier.ts';
import { dinov2 } from './dinov2.ts';
import { distilbert } from './distilbert.ts';
import type { Family } from './family.ts';
import { imageInput } from './image-input.ts';
import { modernbert } from './modernbert.ts';
import { mpnet } from './mpnet.ts';
import { roberta } from './roberta.ts';
import { readSentenceSettings } from './sentence-transformers.ts';
import { requireSettings, unsupported } from './settings.ts';
import { textInput } from './text-input.ts';
import type { EncoderModel } from './types.ts';
import { vit } from './vit.ts';

const FAMILIES = new Map<string, Family>(
  Object.entries({ bert, distilbert, roberta, 'xlm-roberta': roberta, mpnet, modernbert, vit, dinov2 }),
);

/** The values of `model_type` that {@link openEncoder} takes. */
export const ENCODER_FAMILIES: readonly string[] = [...FAMILIES.keys()];

function networkOf(checkpoint: Checkpoint): ReturnType<Family> {
  const family = FAMILIES.get(checkpoint.family);
  if (family === undefined)
    throw unsupported('config.json', 'model_type', checkpoint.family, `one of ${ENCODER_FAMILIES.join(', ')}`);
  // auto_map names code in the repository, which would compute something else than the family does.
  requireSettings('config.json', checkpoint.config(z.looseObject({})), {
    auto_map: null,
    quantization_config: null,
    pruned_heads: {},
  });
  return family(checkpoint);
}

/** Checks the settings of an encoder. It reads neither tokenizer.json nor a tensor. @throws PretrainedError */
export async function checkEncoder(
  checkpoint: Checkpoint,
  lora?: Lora,
): Promise<Pick<EncoderModel, 'modality' | 'classifier'>> {
  const network = networkOf(checkpoint);
  const classifier = classifierOf(checkpoint);
  const { pooling } = await (network.modality === 'text'
    ? readSentenceSettings(checkpoint)
    : imageInput(checkpoint, network));
  if (lora !== undefined && pooling === 'max') {
    throw new PretrainedError(
      'PretrainedUnsupported',
      'A model with max pooling cannot be trained with LoRA. Remove architecture.pretrained.lora, or use a model with mean or CLS pooling.',
    );
  }
  return { modality: network.modality, ...(classifier && { classifier }) };
}

/** Reads the settings and the tokenizer of an encoder, but not its weights. @throws PretrainedError */
export async function openEncoder(checkpoint: Checkpoint): Promise<EncoderModel> {
  const network = networkOf(checkpoint);
  const classifier = classifierOf(checkpoint);
  const input = await (network.modality === 'text' ? textInput(checkpoint, network) : imageInput(checkpoint, network));
  const { prefix, defaultTargets, sizes } = network;
  const spellings = (name: string): readonly string[] =>
    [name, network.storedName?.(name) ?? legacyName(name)].flatMap((one) => [one, `${prefix}.${one}`]);
  const withTokenization = (tokenization: Tokenization): EncoderModel => ({
    modality: network.modality,
    dimensions: sizes.size,
    ...(network.modality === 'text' && { vocabulary: network.vocabulary * (network.hasTokenTypes ? 2 : 1) }),
    maxTokens: input.maxTokens,
    tokens: input.tokens,
    ...(classifier === undefined ? {} : { classifier }),
    // Scores before and after the mask and softmax, and the widest layers.
    activationBytes: (tokens) => 4 * tokens * (3 * sizes.heads * tokens + 3 * sizes.inner + 6 * sizes.size),
    prepare: async (given) => (await input.prepare(given, tokenization)).input,
    prepareWithDetails: (given) => input.prepare(given, tokenization),
    tokenization,
    withTokenization,
    feeds: input.feeds,
    forward(g, lora) {
      const layers = new Layers(g, checkpoint, { spellings, lora, defaultTargets });
      const pool = input.encode(layers);
      const pooled = pool(input.pooling);
      // The checkpoint's classifier gets no adapter, because the embeddings do not depend on it.
      const frozen = new Layers(g, checkpoint, { spellings, defaultTargets });
      return {
        embeddings: input.isNormalized ? g.normalize(pooled) : pooled,
        logits: classifier && network.classify(frozen, pool, classifier.labels.length),
        adapter: layers.adapter(),
        blockInputs: layers.blockInputs,
      };
    },
  });
  return withTokenization(ENCODER_TOKENIZATION);
}

/** Checkpoints that were converted from TensorFlow have these names. */
const legacyName = (name: string): string =>
  name.replace(/LayerNorm\.weight$/, 'LayerNorm.gamma').replace(/LayerNorm\.bias$/, 'LayerNorm.beta');
