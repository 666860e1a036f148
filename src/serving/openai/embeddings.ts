import { BadInputError } from '../../data/index.ts';
import { labelOf } from '../answers.ts';
import { bytesOfBase64 } from '../pretrained/instances.ts';
import type { Answering } from '../pretrained/types.ts';
import type { Answer } from '../types.ts';
import { embeddingsRequestIn, ParameterError } from './requests.ts';

/** Answers `POST /v1/embeddings`. @throws BadInputError, and what the predictor throws */
export async function embeddingsAnswer({ name, call, version, info, predictor, usage }: Answering): Promise<Answer> {
  const { input, encoding_format: format, dimensions = info.dimensions } = embeddingsRequestIn(call.body);
  if (dimensions !== info.dimensions) {
    throw new ParameterError('dimensions', `Model "${name}" gives ${info.dimensions} dimensions. Remove "dimensions".`);
  }
  const encoded = await predictor.encode(info.modality === 'image' ? input.map(imageIn) : input, call);
  const { width, tokens, tokenization } = encoded;
  usage.tokens(name, tokens, 0);
  const data = input.map((_, index) => {
    const row = Float32Array.from(encoded.values.subarray(index * width, (index + 1) * width));
    return {
      object: 'embedding',
      index,
      embedding: format === 'base64' ? Buffer.from(row.buffer).toString('base64') : [...row],
    };
  });
  const body = { object: 'list', data, model: name, usage: { prompt_tokens: tokens, total_tokens: tokens } };
  return { status: 200, body: JSON.stringify(body), served: labelOf(version), tokenization };
}

function imageIn(url: string, index: number): Uint8Array {
  const start = /^data:[^,]{0,100};base64,/i.exec(url)?.[0];
  const bytes = start === undefined ? undefined : bytesOfBase64(url.slice(start.length));
  if (bytes !== undefined) return bytes;
  throw new BadInputError(
    `Input ${index} is not an image. Send a PNG or JPEG file as "data:image/png;base64,...". Other URLs are not fetched.`,
  );
}
