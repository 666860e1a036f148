import type { CodeTrained, TrainingCode } from '../../code-types.ts';
import { type BlockingPort, callBlocking, serveBlocking } from '../blocking-call.ts';

/** The code as the training thread calls it. A round has two calls, so that the thread is free while the code trains. */
interface RemoteCode extends Omit<TrainingCode, 'train'> {
  /** Returns at once. The tensors belong to the code until `trained` has returned. */
  begin(...given: Parameters<TrainingCode['train']>): Promise<void>;
  /** The result of the round that has begun. */
  trained(): Promise<CodeTrained | undefined>;
}

type Method = keyof RemoteCode;

interface Call {
  readonly method: Method;
  readonly given: readonly unknown[];
}

/** Calls a method of RemoteCode, and blocks the thread meanwhile. */
export type CallCode = <Name extends Method>(
  method: Name,
  ...given: Parameters<RemoteCode[Name]>
) => Awaited<ReturnType<RemoteCode[Name]>>;

export interface ServedCode {
  readonly port: BlockingPort;
  /** Resolves when the round that has begun has a result, or has failed. */
  untilTrained(): Promise<void>;
}

/** Answers `remoteCode` until the worker ends. */
export function serveCode(code: TrainingCode): ServedCode {
  let round: Promise<CodeTrained> | undefined;
  const untilTrained = async (): Promise<void> => void (await Promise.allSettled([round]));
  const remote: RemoteCode = {
    start: (slot) => code.start(slot),
    evaluate: (tensors, rounds) => code.evaluate(tensors, rounds),
    judge: (tensors) => code.judge(tensors),
    finish: (...given) => code.finish(...given),
    check: () => code.check(),
    async begin(...given) {
      round = code.train(...given);
      // Its error is thrown by `trained`.
      void untilTrained();
    },
    trained: async () => round,
  };
  const port = serveBlocking(async ({ method, given }: Call) => Reflect.apply(remote[method], remote, given));
  return { port, untilTrained };
}

/** The worker's end of the code. */
export const remoteCode =
  (port: BlockingPort): CallCode =>
  (method, ...given) =>
    callBlocking(port, { method, given } satisfies Call);
