import type { TrainingCode } from '../../code-types.ts';
import { type BlockingPort, callBlocking, serveBlocking } from '../blocking-call.ts';

type Method = keyof TrainingCode;

interface Call {
  readonly method: Method;
  readonly given: readonly unknown[];
}

/** Calls a method of TrainingCode, and blocks the thread meanwhile. */
export type CallCode = <Name extends Method>(
  method: Name,
  ...given: Parameters<TrainingCode[Name]>
) => Awaited<ReturnType<TrainingCode[Name]>>;

/** Answers `remoteCode` until the worker ends. */
export const serveCode = (code: TrainingCode): BlockingPort =>
  serveBlocking(async ({ method, given }: Call) => Reflect.apply(code[method], code, given));

/** The worker's end of the code. */
export const remoteCode =
  (port: BlockingPort): CallCode =>
  (method, ...given) =>
    callBlocking(port, { method, given } satisfies Call);
