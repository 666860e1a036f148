import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { type NamedTensor, streamOf, type TypedShape, tensorsIn } from '../../../../src/lib/codec/index.ts';
import { streamSafetensors } from '../../../../src/ml/pretrained/index.ts';
import { bodyOf, type Place, receiveBody } from '../../../../src/validator/code/weights-body.ts';

export const TOKEN = 'token-of-the-test';
/** For weights that stay in memory. */
export const NO_FOLDER = '';
export const ANYWHERE: Place = { folder: tmpdir(), check: () => undefined };

export interface ScriptedTask {
  readonly id: string;
  readonly do: 'start' | 'train' | 'evaluate' | 'stop';
  readonly round?: number;
  readonly index?: number;
  readonly maxWeights?: number;
  readonly privacy?: object;
  readonly steps?: number;
}

export interface Reply {
  readonly result?: object;
  readonly tensors?: readonly (NamedTensor & TypedShape)[];
}

export type Script = (task: ScriptedTask, weights: readonly NamedTensor[]) => Reply | Promise<Reply>;

export const vector = (...values: number[]): NamedTensor[] => [
  { name: 'w', shape: [values.length], data: Float32Array.from(values) },
];

/** @param partBytes the body arrives in parts of this size */
export async function tensorsOf(body: Uint8Array, partBytes = 65_536): Promise<readonly NamedTensor[]> {
  const parts = Array.from({ length: Math.ceil(body.length / partBytes) }, (_, at) =>
    body.subarray(at * partBytes, (at + 1) * partBytes),
  );
  using received = await receiveBody(bodyOf(Readable.from(parts), body.length), ANYWHERE);
  return await tensorsIn(received);
}

async function bytesOf({ tensors }: Reply): Promise<Buffer<ArrayBuffer>> {
  const pieces: Uint8Array[] = [];
  if (tensors !== undefined)
    for await (const piece of streamSafetensors({ ...streamOf({ tensors }), shapes: tensors }))
      pieces.push(Buffer.from(piece));
  return Buffer.concat(pieces);
}

/** One process of the code, which follows docs/reference/code-protocol.md until it gets `stop` or is killed. */
export function runPod(url: string, script: Script): { readonly ended: Promise<string>; kill(): Promise<string> } {
  const killed = new AbortController();
  const { signal } = killed;
  const caller = { authorization: `Bearer ${TOKEN}`, 'murmuration-session': randomBytes(8).toString('hex') };
  void fetch(`${url}/v1/presence`, { headers: caller, signal }).catch(() => undefined);
  const run = async (): Promise<string> => {
    for (let reply: Reply = {}; !signal.aborted; ) {
      const headers = {
        ...caller,
        'content-type': 'application/octet-stream',
        'murmuration-result': JSON.stringify(reply.result ?? {}),
      };
      const sent = await bytesOf(reply);
      const answer = await fetch(`${url}/v1/next`, { method: 'POST', headers, body: sent, signal })
        .then(async (response) => ({ response, body: Buffer.from(await response.arrayBuffer()) }))
        .catch(() => undefined);
      if (answer?.response.status !== 200) {
        await sleep(50);
        continue;
      }
      const task: ScriptedTask = JSON.parse(answer.response.headers.get('murmuration-task')!);
      if (task.do === 'stop') return 'stopped';
      const { result, tensors } = await script(task, answer.body.length ? await tensorsOf(answer.body) : []);
      reply = { result: { ...result, id: task.id }, ...(tensors && { tensors }) };
    }
    return 'killed';
  };
  const ended = run().finally(() => killed.abort());
  return {
    ended,
    kill() {
      killed.abort();
      return ended;
    },
  };
}
