import type * as Core from '@tensorflow/tfjs-core';
import type { Executor } from '../graph.ts';

/**
 * Binds an executor to the backend that is in use now. TensorFlow.js has one current backend in each thread, but exact answers are
 * computed on wasm between others on native TensorFlow.
 */
export function onOwnBackend(tf: typeof Core, executor: Executor): Executor {
  const backend = tf.getBackend();
  const select = (): void => {
    // This takes effect at once, because the backend has started before.
    if (tf.getBackend() !== backend) void tf.setBackend(backend);
  };
  const { device } = executor;
  return {
    ...executor,
    ...(device && {
      device: {
        ...device,
        upload(tensor) {
          select();
          return device.upload(tensor);
        },
      },
    }),
    async load(graph, options) {
      select();
      const session = await executor.load(graph, options);
      return {
        run(feeds) {
          select();
          return session.run(feeds);
        },
        dispose: () => session.dispose(),
      };
    },
  };
}
