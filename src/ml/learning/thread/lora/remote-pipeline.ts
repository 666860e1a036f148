/** Lets the training worker, whose steps are synchronous, wait for a pipeline that the main thread drives. */
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { errorMessage } from '../../../../lib/base/index.ts';
import { ModelError } from '../../../data/index.ts';
import type { Pipeline, TrainingPass, TrainingResult } from '../../../pipeline/index.ts';

const WAKE_MS = 1_000;

/** The worker's end. `flag` is 1 while an answer waits in the port. */
export interface PipelinePort {
  readonly port: MessagePort;
  readonly flag: Int32Array;
}

type Reply = { readonly result: TrainingResult } | { readonly error: string };

/** Answers the passes of a worker until it ends. */
export function servePipeline(pipeline: Pick<Pipeline, 'train'>): PipelinePort {
  const { port1, port2 } = new MessageChannel();
  const flag = new Int32Array(new SharedArrayBuffer(4));
  const closed = new AbortController();
  port1.on('close', () => closed.abort());
  port1.on('message', async (pass: TrainingPass) => {
    const reply: Reply = await pipeline.train(pass, closed.signal).then(
      (result) => ({ result }),
      (error: unknown) => ({ error: errorMessage(error) }),
    );
    port1.postMessage(reply);
    Atomics.store(flag, 0, 1);
    Atomics.notify(flag, 0);
  });
  return { port: port2, flag };
}

/** `Pipeline.train`, which blocks the thread. @param onWaiting is called regularly meanwhile @throws ModelError */
export function trainThrough({ port, flag }: PipelinePort, pass: TrainingPass, onWaiting: () => void): TrainingResult {
  Atomics.store(flag, 0, 0);
  port.postMessage(pass);
  do onWaiting();
  while (Atomics.wait(flag, 0, 0, WAKE_MS) === 'timed-out');
  const reply: Reply = receiveMessageOnPort(port)?.message;
  if ('error' in reply) throw new ModelError(reply.error);
  return reply.result;
}
