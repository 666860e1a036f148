import type { Session } from '../../../graph/index.ts';
import { adapterFeeds } from '../../checkpoint/index.ts';
import type { FedCache } from '../key-value-cache.ts';
import type { Network } from '../network.ts';
import type { SequenceCache, StepPiece, Stepper } from './types.ts';

/** Computes one piece after the other, with operators that every executor has. @param session of `cachedGraph` */
export function serialStepper(
  network: Network,
  session: Session,
  newCache: () => FedCache,
  feedsOf = adapterFeeds,
): Stepper {
  const { hiddenSize, vocabulary } = network.architecture;
  const empty = newCache();
  const isOwn = (cache: SequenceCache): cache is FedCache => cache instanceof empty.constructor;
  const compute = ({ cache, tokens, hidden, adapter = [], logits }: StepPiece): Float32Array => {
    if (!isOwn(cache)) throw new TypeError('the cache belongs to another stepper');
    // TensorFlow.js cannot multiply a matrix without rows.
    const count = Math.max(1, logits);
    const outputs = session.run({
      ...feedsOf(adapter),
      ...network.cachedFeeds(Array.from(tokens), cache, count),
      ...(hidden && { hidden: { shape: [tokens.length, hiddenSize], data: hidden } }),
    });
    const result = outputs.hidden?.data ?? outputs.logits?.data.subarray(0, logits * vocabulary);
    if (result === undefined) throw new TypeError('the output logits is missing');
    cache.append(outputs, tokens.length);
    return result;
  };
  return {
    newCache,
    cacheBytes: (tokens) => empty.bytesFor(tokens),
    step: (pieces) => pieces.map(compute),
    dispose: () => session.dispose(),
  };
}
