/** Asks one validator for the embeddings of a batch, in OpenAI's format. */
import { z } from 'zod';
import { exchange, MAX_JSON_BYTES, parseJson, type Result, refusedWith, unanswered } from '../pod/exchange.ts';
import type { InputRecord } from '../predict/instances.ts';
import { INFERENCE_TIMEOUT_MS, type Server } from '../predict/servers.ts';

const answer = z.object({ data: z.array(z.object({ embedding: z.array(z.number()).min(1) })) });

/** Validators find the format of an image in its bytes. */
const inputOf = ({ instance }: InputRecord): unknown =>
  typeof instance === 'object' && 'b64' in instance
    ? `data:image/${String(instance.b64).startsWith('/9j/') ? 'jpeg' : 'png'};base64,${instance.b64}`
    : instance;

/** One vector for each record; null for an unreadable image. Throws only when `signal` is aborted. */
export async function askEmbeddings(
  server: Server,
  model: string,
  records: readonly InputRecord[],
  signal: AbortSignal,
): Promise<Result<readonly (readonly number[] | null)[]>> {
  const asked = records.filter(({ instance }) => instance !== undefined);
  if (asked.length === 0) return { value: records.map(() => null) };
  try {
    const { status, bytes } = await exchange(server, {
      path: '/v1/embeddings',
      accept: 'application/json',
      body: JSON.stringify({ model, input: asked.map(inputOf) }),
      maxBytes: MAX_JSON_BYTES,
      timeoutMs: INFERENCE_TIMEOUT_MS,
      isSlow: true,
      signal,
    });
    if (status !== 200) return refusedWith(status, bytes);
    const vectors = answer.safeParse(parseJson(bytes)).data?.data.map(({ embedding }) => embedding);
    const isComplete =
      vectors?.length === asked.length && vectors.every(({ length }) => length === server.metadata.dimensions);
    if (!isComplete) return { refusal: 'its answer has an unexpected format' };
    return { value: records.map(({ instance }) => (instance === undefined ? null : (vectors.shift() ?? null))) };
  } catch (error) {
    return unanswered(error, signal);
  }
}
