/** `POST /tokenize` and `/detokenize`, with the fields of both vLLM and llama.cpp. */
import { isUtf8 } from 'node:buffer';
import { z } from 'zod';
import type { PromptRequest } from '../../inference/index.ts';
import { labelOf } from '../answers.ts';
import type { Answering } from '../pretrained/types.ts';
import type { Answer } from '../types.ts';
import { chatPrompt, chatPromptOf, isTokens } from './completion-request.ts';
import { common, objectIn, ParameterError, parsed } from './requests.ts';

const shown = { ...common, with_pieces: z.boolean().optional(), return_token_strs: z.boolean().optional() };
const ofChat = chatPrompt.extend({
  ...shown,
  add_special_tokens: z.literal(false, 'The template adds them').optional(),
});
const ofText = z.object({
  ...shown,
  prompt: z.string().optional(),
  add_special_tokens: z.boolean().optional(),
  content: z.string().optional(),
  add_special: z.boolean().optional(),
});
const ofTokens = z.object({ ...common, tokens: z.custom<number[]>(isTokens, 'Send a list of token ids') });

/** @throws BadInputError, and what the predictor throws */
export async function tokenizeAnswer({ call, predictor, version, info }: Answering): Promise<Answer> {
  const given = objectIn(call.body).messages ? parsed(call.body, ofChat) : parsed(call.body, ofText);
  const { ids, pieces } = await predictor.tokenize('messages' in given ? chatPromptOf(given) : textOf(given), call);
  const withPiece = (id: number, at: number): object => {
    const bytes = bytesOf(pieces[at]);
    return { id, piece: isUtf8(bytes) ? bytes.toString() : [...bytes] };
  };
  const body = {
    count: ids.length,
    max_model_len: info.contextLength,
    tokens: given.with_pieces ? ids.map(withPiece) : ids,
    token_strs: given.return_token_strs ? pieces.map((piece) => bytesOf(piece).toString()) : null,
  };
  return { status: 200, body: JSON.stringify(body), served: labelOf(version) };
}

/** @throws BadInputError, and what the predictor throws */
export async function detokenizeAnswer({ call, predictor, version, info }: Answering): Promise<Answer> {
  const { tokens } = parsed(call.body, ofTokens);
  if (tokens.length > info.contextLength)
    throw new ParameterError('tokens', `The context has ${info.contextLength} tokens. Send no more at a time.`);
  const found = await predictor.tokenize({ prompt: { tokens } }, call);
  const text = found.decoded ?? bytesOf(found.pieces.join('')).toString();
  return { status: 200, body: JSON.stringify({ prompt: text, content: text }), served: labelOf(version) };
}

const bytesOf = (piece = ''): Buffer => Buffer.from(piece, 'latin1');

/** By default, vLLM adds special tokens to its `prompt`, and llama.cpp adds none to its `content`. */
function textOf({ prompt, content, add_special, add_special_tokens }: z.output<typeof ofText>): PromptRequest {
  const text = prompt ?? content;
  if (text === undefined) throw new ParameterError('prompt', 'Send a text in "prompt", or a chat in "messages".');
  return { prompt: { text, isBare: !(add_special_tokens ?? add_special ?? prompt !== undefined) } };
}
