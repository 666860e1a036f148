import { once } from 'node:events';
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { type EmbeddingKeeper, KEEPER_METHODS } from '../head/embedding-keeper.ts';

interface Call {
  readonly method: keyof EmbeddingKeeper;
  readonly given: readonly unknown[];
}

/** The worker's end of a keeper on the main thread. It needs no ids, since calls are made one at a time. */
export function remoteKeeper(port: MessagePort): EmbeddingKeeper {
  const methods = KEEPER_METHODS.map((method) => [
    method,
    async (...given: unknown[]) => {
      port.postMessage({ method, given } satisfies Call);
      const [{ result }] = await once(port, 'message');
      return result;
    },
  ]);
  return Object.fromEntries(methods);
}

/** Answers `remoteKeeper` until the worker ends. @param onFailure must end the worker, which gets no answer */
export function serveKeeper(keeper: EmbeddingKeeper, onFailure: (error: unknown) => void): MessagePort {
  const { port1: port, port2: remote } = new MessageChannel();
  port.on('message', async ({ method, given }: Call) => {
    try {
      port.postMessage({ result: await Reflect.apply(keeper[method], keeper, given) });
    } catch (error) {
      onFailure(error);
    }
  });
  return remote;
}
