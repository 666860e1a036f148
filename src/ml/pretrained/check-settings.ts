import { z } from 'zod';
import type { ModelSpec } from '../../api/index.ts';
import type { Checkpoint } from './checkpoint/index.ts';
import { missingTokenizer } from './checkpoint/tokenizer.ts';
import { syntaxErrorIn } from './decoder/limited-template.ts';
import { architectureOf, DECODER_FAMILIES } from './decoder/open-decoder.ts';
import { checkEncoder, ENCODER_FAMILIES } from './encoder/open-encoder.ts';
import type { EncoderModel } from './encoder/types.ts';
import { PretrainedError } from './errors.ts';

export type Spec = Pick<ModelSpec, 'task' | 'architecture' | 'data'>;

/** `architectures` has the class of transformers that saved the model, whose name says which head it has. */
const headSchema = z.object({
  architectures: z.array(z.string().max(200)).nullish(),
  tie_word_embeddings: z.boolean().nullish(),
});

const refusal = (message: string): PretrainedError => new PretrainedError('PretrainedUnsupported', message);

/**
 * Checks that the family, the settings and the head of a model can do what a spec asks. It reads only small files, so that a model is
 * refused before its weights are downloaded.
 * @throws PretrainedError
 */
export async function checkSettings(checkpoint: Checkpoint, spec: Spec): Promise<'encoder' | 'decoder'> {
  const { family } = checkpoint;
  if (ENCODER_FAMILIES.includes(family)) {
    await checkEncoderFits(checkpoint, spec);
    return 'encoder';
  }
  if (DECODER_FAMILIES.includes(family)) {
    await checkDecoderFits(checkpoint, spec);
    return 'decoder';
  }
  throw refusal(
    `config.json has the model_type ${JSON.stringify(family)}, which is not supported. ` +
      `Use an encoder (${ENCODER_FAMILIES.join(', ')}) or a decoder (${DECODER_FAMILIES.join(', ')}).`,
  );
}

async function checkDecoderFits(
  checkpoint: Checkpoint,
  { task = 'classification', architecture }: Spec,
): Promise<void> {
  if (task !== 'generation') {
    throw refusal(
      `A ${checkpoint.family} model generates text, and cannot be used for ${task}. ` +
        `Set task: generation, or use an encoder (${ENCODER_FAMILIES.join(', ')}).`,
    );
  }
  architectureOf(checkpoint, Math);
  const template = architecture.pretrained?.chatTemplate;
  const fault = template && (await syntaxErrorIn(template));
  if (fault)
    throw refusal(
      `architecture.pretrained.chatTemplate is not valid Jinja (${fault}). Create the Model again with a corrected one.`,
    );
  const { architectures, tie_word_embeddings: isTied } = checkpoint.config(headSchema);
  const saved = architectures?.[0] ?? '';
  // A model without any head can still generate if its embeddings serve as one.
  if (/Classification$|QuestionAnswering$|Reward/.test(saved) || (/(?<!Heads?)Model$/.test(saved) && isTied === false))
    throw refusal(
      `The model was saved as ${saved}, which has no head that generates text. Use one that AutoModelForCausalLM saved.`,
    );
  await requireTokenizer(checkpoint);
}

async function checkEncoderFits(checkpoint: Checkpoint, spec: Spec): Promise<void> {
  if (spec.task === 'generation') {
    throw refusal(
      `A ${checkpoint.family} model is an encoder, and cannot generate text. ` +
        `Set task: embedding, or use a decoder (${DECODER_FAMILIES.join(', ')}).`,
    );
  }
  const encoder = await checkEncoder(checkpoint, spec.architecture.pretrained?.lora);
  const problem = misfitOf(encoder, spec, checkpoint.config(headSchema).architectures?.[0]);
  if (problem !== undefined) throw refusal(problem);
  if (encoder.modality === 'text') await requireTokenizer(checkpoint);
}

async function requireTokenizer(checkpoint: Checkpoint): Promise<void> {
  if (!(await checkpoint.has('tokenizer.json')) && !(await checkpoint.has('vocab.txt'))) throw missingTokenizer();
}

function misfitOf(
  { modality, classifier }: Pick<EncoderModel, 'modality' | 'classifier'>,
  { task = 'classification', data }: Spec,
  savedAs = 'a base model',
): string | undefined {
  if (data !== undefined) {
    if (modality === 'image' && data.text !== undefined)
      return 'data.text is set, but the model reads images. Remove data.text, or use a model that reads text.';
    if (modality === 'text' && data.text === undefined)
      return 'The model reads text, but data.text is not set. Set it to the names of the columns with text.';
    return undefined;
  }
  if (task === 'embedding') return undefined;
  if (classifier === undefined)
    return `The model was saved as ${savedAs}, and has no classifier of whole ${modality}s, which task: ${task} needs. Set data to train a head, or set task: embedding.`;
  const isRegression = classifier.activation === 'none';
  if (isRegression === (task === 'regression')) return undefined;
  return isRegression
    ? 'The model predicts numbers, not classes. Set task: regression, or set data to train a new head.'
    : 'The model predicts classes, not numbers. Set task: classification, or set data to train a new head.';
}
