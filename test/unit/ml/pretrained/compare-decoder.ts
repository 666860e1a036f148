import {
  type ChatMessage,
  type LoadModelOptions,
  loadDecoder,
  openCheckpoint,
  openDecoder,
} from '../../../../src/ml/pretrained/index.ts';
import { type Generation, generate } from './generate.ts';

/** A text or a conversation, its tokens, and how transformers continues it greedily. */
export interface DecoderCase {
  readonly text?: string;
  readonly messages?: readonly ChatMessage[];
  readonly prompt: readonly number[];
  readonly tokens: readonly number[];
  readonly completion: string;
}

/** What record-decoders.py writes. */
export interface DecoderRecord {
  /** The repository of a real model. */
  readonly hub?: string;
  readonly maxTokens: number;
  readonly cases: readonly DecoderCase[];
}

export function complete(generation: Generation) {
  const pieces: string[] = [];
  for (;;) {
    const { text, finishReason } = generation.next();
    pieces.push(text);
    if (finishReason !== undefined) return { pieces, text: pieces.join(''), tokens: generation.tokens, finishReason };
  }
}

/** Runs the cases of a record with the model in a folder. It lists what differs from transformers, which should be nothing. */
export async function compareDecoder(folder: string, record: DecoderRecord, options: LoadModelOptions) {
  const model = await openDecoder(await openCheckpoint(folder));
  const decoder = await loadDecoder(model, options);
  try {
    return record.cases.flatMap((expected, index) => {
      const prompt =
        expected.messages === undefined
          ? model.tokenizer.encode(expected.text!, { addSpecialTokens: true })
          : model.chat(expected.messages, { addGenerationPrompt: true });
      const sampling = { temperature: 0, seed: 0, maxTokens: record.maxTokens };
      const { tokens, text } = complete(generate(model, decoder, prompt, sampling));
      const actual = { prompt, tokens, completion: text };
      return (['prompt', 'tokens', 'completion'] as const)
        .filter((field) => String(actual[field]) !== String(expected[field]))
        .map((field) => ({ case: index, field, actual: actual[field], expected: expected[field] }));
    });
  } finally {
    decoder.dispose();
  }
}
