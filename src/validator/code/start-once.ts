/** Lets a command learn the tensors of some code, in any language: it plays the validator up to the result of `start`. */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type CodeTensors, codeTensorsOf, type ModelCode, type TrainingSpec } from '../../api/index.ts';
import { codeOverLink } from './code-over-link.ts';
import { knownTensorsOf } from './known-tensors.ts';
import { type LocalAccess, openLocalPod, roomOfMachine } from './local-pod.ts';

export interface StartedOnce {
  readonly tensors: CodeTensors;
  /** Those that the code asks for, unless the spec has some. */
  readonly rounds: number | undefined;
  readonly warnings: readonly string[];
}

/**
 * @param run runs the code with a validator on loopback, until the signal ends it. It rejects if the code ends earlier
 * @throws CodeFailedError, or what `run` throws
 */
export async function startOnce(
  spec: TrainingSpec & { readonly code: ModelCode },
  run: (validator: LocalAccess, signal: AbortSignal) => Promise<never>,
): Promise<StartedOnce> {
  const known = knownTensorsOf({ agreed: spec.code.tensors, restored: undefined, trained: [] });
  await using scratch = await mkdtempDisposable(path.join(tmpdir(), 'murmur-'));
  const local = await openLocalPod({ knownTensors: async () => known });
  const [link, warnings] = [local.pod.connect(), [] as string[]];
  const ask: typeof link.ask = async (...given) => {
    const answer = await link.ask(...given);
    warnings.push(...(answer.result.warnings ?? []));
    return answer;
  };
  const code = codeOverLink({ ...link, ask }, { uid: '', name: '', spec, probeSeed: 0 }, spec.code, {
    room: roomOfMachine(spec),
    folder: scratch.path,
  });
  const ended = new AbortController();
  const running = run(local, ended.signal);
  try {
    const started = await Promise.race([code.start({ index: 0, of: 1 }), running]);
    using weights = started.weights;
    return { tensors: codeTensorsOf({ ...started, tensors: weights.shapes }), rounds: started.rounds, warnings };
  } finally {
    ended.abort();
    await Promise.allSettled([running]);
    await local.close();
  }
}
