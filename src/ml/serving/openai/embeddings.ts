import { BadInputError } from '../../data/index.ts';
import { labelOf } from '../answers.ts';
import { bytesOfBase64 } from '../pretrained/instances.ts';
import type { Answering } from '../pretrained/types.ts';
import type { Answer } from '../types.ts';
import { embeddingsRequestIn, ParameterError } from './requests.ts';

/** Answers `POST /v1/embeddings`. @throws BadInputError, and what the predictor throws */
export async function embeddingsAnswer(answering: Answering): Promise<Answer> {
  const { name, id, call, version, info, predictor, usage } = answering;
  const { input, encoding_format: format, dimensions } = embeddingsRequestIn(call.body);
  if (dimensions !== undefined && dimensions > (info.dimensions ?? 0)) {
    throw new ParameterError('dimensions', `Model "${name}" gives ${info.dimensions} dimensions. Lower "dimensions".`);
  }
  const encoded = await predictor.encode(info.modality === 'image' ? input.map(imageIn) : input, call);
  const { width, tokens, tokenization } = encoded;
  usage.tokens(name, tokens, 0);
  const data = input.map((_, index) => {
    const row = shortened(Float32Array.from(encoded.values.subarray(index * width, (index + 1) * width)), dimensions);
    return {
      object: 'embedding',
      index,
      embedding: format === 'base64' ? Buffer.from(row.buffer).toString('base64') : [...row],
    };
  });
  const body = { object: 'list', data, model: id, usage: { prompt_tokens: tokens, total_tokens: tokens } };
  return { status: 200, body: JSON.stringify(body), served: labelOf(version), tokenization };
}

/** The first values of an embedding, scaled to length 1. */
function shortened(row: Float32Array, dimensions = row.length): Float32Array {
  if (dimensions === row.length) return row;
  const kept = row.subarray(0, dimensions);
  // Unlike Math.hypot, this has the same bits everywhere, which receipts need.
  const length = Math.sqrt(kept.reduce((sum, value) => sum + value * value, 0));
  return kept.map((value) => value / (length || 1));
}

function imageIn(url: string, index: number): Uint8Array {
  const start = /^data:[^,]{0,100};base64,/i.exec(url)?.[0];
  const bytes = start === undefined ? undefined : bytesOfBase64(url.slice(start.length));
  if (bytes !== undefined) return bytes;
  throw new BadInputError(
    `Input ${index} is not an image. Send a PNG, JPEG or WebP file as "data:image/png;base64,...". Other URLs are not fetched.`,
  );
}
