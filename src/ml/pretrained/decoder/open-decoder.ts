import { z } from 'zod';
import { type Elementary, mathOf } from '../../../lib/base/index.ts';
import { requireSetting } from '../checkpoint/config-checks.ts';
import type { Checkpoint, Tokenizer } from '../checkpoint/index.ts';
import { loadTokenizer } from '../checkpoint/tokenizer.ts';
import { malformed, PretrainedError } from '../errors.ts';
import { chatOf } from './chat.ts';
import { chatTemplateOf, loadChatTemplate, specialTokensOf } from './chat-template.ts';
import type { Architecture } from './family.ts';
import { gpt2 } from './gpt2.ts';
import { gemma3Text, llama, mistral, phi3, qwen2, qwen3 } from './llama-variations.ts';
import { Network } from './network.ts';
import type { DecoderModel, DecoderText } from './types.ts';

const FAMILIES = new Map<string, (checkpoint: Checkpoint, math: Elementary) => Architecture>(
  Object.entries({ gpt2, llama, qwen2, qwen3, mistral, gemma3_text: gemma3Text, phi3 }),
);

/** The values of `model_type` in config.json that can generate text. */
export const DECODER_FAMILIES: readonly string[] = [...FAMILIES.keys()];

const token = z.int().min(0);
const withEndTokens = z.looseObject({ eos_token_id: z.union([token, z.array(token).max(256)]).nullish() });

/** Reads the settings and the tokenizer of a language model, and checks the shapes of its tensors. @throws PretrainedError */
export async function openDecoder(
  checkpoint: Checkpoint,
  { isExact = false }: { readonly isExact?: boolean | undefined } = {},
): Promise<DecoderModel> {
  const math = mathOf(isExact);
  const network = new Network(checkpoint, architectureOf(checkpoint, math), math);
  const { vocabulary, hiddenSize, layers } = network.architecture;
  return {
    ...(await openDecoderText(checkpoint, isExact)),
    vocabulary,
    hiddenSize,
    layers,
    isExact,
    network,
    forward: (g, lora) => network.forward(g, lora),
    feeds: (batch) => network.feeds(batch),
  };
}

/** Reads the tokenizer and the chat template, and no tensor. @throws PretrainedError */
export async function openDecoderText(checkpoint: Checkpoint, isExact = false): Promise<DecoderText> {
  const { contextLength, vocabulary } = architectureOf(checkpoint, mathOf(isExact));
  const tokenizer = await loadTokenizer(checkpoint);
  const specialTokens = await specialTokensOf(checkpoint, tokenizer);
  const endTokens = await endTokensOf(checkpoint, tokenizer, specialTokens.eos_token, vocabulary);
  const endTexts = tokenizer.addedTokens.filter(({ id }) => endTokens.includes(id)).map(({ content }) => content);
  const namedTokens = [...Object.values(specialTokens), ...endTexts];
  const withChatTemplate = async (source: string | undefined): Promise<DecoderText> => ({
    contextLength,
    tokenizer,
    endTokens,
    hasChatTemplate: source !== undefined,
    isChatDated: source?.includes('strftime_now') === true,
    ...chatOf({
      tokenizer,
      render: await loadChatTemplate(source, specialTokens, isExact),
      source: source ?? '',
      namedTokens,
    }),
    withChatTemplate,
  });
  return withChatTemplate(await chatTemplateOf(checkpoint));
}

/** Reads only config.json. @throws PretrainedError */
export function architectureOf(checkpoint: Checkpoint, math: Elementary): Architecture {
  const family = FAMILIES.get(checkpoint.family);
  if (family === undefined) {
    throw new PretrainedError(
      'PretrainedUnsupported',
      `A model of the family ${JSON.stringify(checkpoint.family)} cannot generate text here. Use one of: ${DECODER_FAMILIES.join(', ')}.`,
    );
  }
  requireSetting('quantization_config', checkpoint.config(z.looseObject({})).quantization_config, []);
  return family(checkpoint, math);
}

/** The tokenizer's comes first, because trainers end texts with it. */
async function endTokensOf(
  checkpoint: Checkpoint,
  tokenizer: Tokenizer,
  endText: string | undefined,
  vocabulary: number,
): Promise<readonly number[]> {
  const named = [
    endText === undefined ? undefined : tokenizer.idOf(endText),
    (await checkpoint.json('generation_config.json', withEndTokens))?.eos_token_id,
    checkpoint.config(withEndTokens).eos_token_id,
  ];
  const tokens = [...new Set(named.flatMap((ids) => ids ?? []))].filter((id) => id < vocabulary);
  if (tokens.length === 0) throw malformed(`The model has no eos_token_id among its ${vocabulary} tokens`);
  return tokens;
}
