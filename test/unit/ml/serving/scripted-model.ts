import OpenAI from 'openai';
import { onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import type { CompletionPiece, PretrainedPredictor } from '../../../../src/ml/inference/index.ts';
import { type Call, Drain, serveOpenAi } from '../../../../src/ml/serving/index.ts';
import { pretrainedAnswer } from '../../../../src/ml/serving/pretrained/pretrained-answer.ts';
import type { PretrainedServable } from '../../../../src/ml/serving/types.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { cidOf } from './fixtures.ts';
import { tinyModel } from './pretrained-stand.ts';

export type Generate = PretrainedPredictor['generate'];

export const MODEL = tinyModel('m', { task: 'generation' });
export const OPTIONS = {
  usage: { tokens: () => undefined, firstToken: () => undefined },
  random: () => 0,
  clock: systemClock,
};

/** Generates one token for each step, after a prompt of three, of which two were cached. */
export const script =
  (...steps: readonly Partial<CompletionPiece>[]): Generate =>
  async (_request, onPiece) => {
    const pieces = steps.map((step, at) => ({
      text: '',
      promptTokens: 3,
      cachedTokens: 2,
      completionTokens: at + 1,
      ...step,
    }));
    for (const piece of pieces.slice(0, -1)) onPiece(await Promise.resolve(piece));
    return { finishReason: 'stop', ...pieces.at(-1)! };
  };

export function servableOf(generate: Generate): PretrainedServable {
  const version = { cid: cidOf(1), age: 0, updates: 0 };
  const predictor = { generate } as PretrainedPredictor;
  return {
    version,
    open: async () => ({ version, predictor, info: { modality: 'text', contextLength: 64 } }),
    onUnusable: () => undefined,
  };
}

export const answerOf = (generate: Generate, call: Call) =>
  pretrainedAnswer(servableOf(generate), MODEL, call, OPTIONS);

/** OpenAI's client, and the real routes in front of `generate`. */
export async function clientOf(generate: Generate): Promise<OpenAI> {
  const http = createServer();
  serveOpenAi(http, {
    model: () => MODEL,
    answer: (_model, call) => answerOf(generate, call),
    drain: new Drain(systemClock),
    clock: systemClock,
  });
  onTestFinished(() => http.close());
  const url = await http.listen({ host: '127.0.0.1', port: 0 });
  return new OpenAI({ baseURL: `${url}/v1`, apiKey: 'unused', maxRetries: 0 });
}
