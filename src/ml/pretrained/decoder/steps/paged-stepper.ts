import { free } from '../../../../lib/base/index.ts';
import type { Session, Tensor } from '../../../graph/index.ts';
import { adapterFeeds } from '../../checkpoint/index.ts';
import type { Feeds } from '../family.ts';
import type { Network } from '../network.ts';
import { type PagePool, pagesFor } from './page-pool.ts';
import { pageFeeds } from './paged-attention.ts';
import { PagedCache } from './paged-cache.ts';
import type { StepPiece, Stepper } from './types.ts';

interface Piece extends StepPiece {
  readonly cache: PagedCache;
  /** Its place in the step. */
  readonly index: number;
}

/** Computes all pieces with the same adapter in one run, which reads the weights once. @param session of `pagedGraph` */
export function pagedStepper(network: Network, session: Session, pool: PagePool): Stepper {
  const checked = ({ cache, ...piece }: StepPiece, index: number): Piece => {
    if (!(cache instanceof PagedCache) || cache.pool !== pool)
      throw new TypeError('the cache belongs to another stepper');
    return { ...piece, cache, index };
  };
  return {
    newCache: () => new PagedCache(pool),
    cacheBytes: (tokens) => pagesFor(tokens) * pool.pageBytes,
    step(pieces) {
      const results: Float32Array[] = [];
      const batches = Map.groupBy(pieces.map(checked), ({ adapter }) => (adapter?.length ? adapter : undefined));
      for (const [adapter = [], batch] of batches) {
        const outputs = session.run({ ...adapterFeeds(adapter), ...feedsOf(network, batch), pool: pool.tensor });
        const [added, result] = [rowReader(outputs.added), rowReader(outputs.hidden ?? outputs.logits)];
        for (const { cache, tokens, logits, index } of batch) {
          for (let at = 0; at < tokens.length; at++) cache.append(added(1));
          results[index] = result(outputs.hidden === undefined ? logits : tokens.length);
        }
        // After a long prompt, as much garbage as the cache itself would wait for the collector.
        if (outputs.added !== undefined) free(outputs.added.data);
      }
      return results;
    },
    dispose: () => session.dispose(),
  };
}

function feedsOf(network: Network, batch: readonly Piece[]): Feeds {
  const { architecture } = network;
  const rows = batch.reduce((sum, { tokens }) => sum + tokens.length, 0);
  const [tokens, positions] = [new Int32Array(rows), new Int32Array(rows)];
  const hidden = batch[0]?.hidden && new Float32Array(rows * architecture.hiddenSize);
  const wanted: number[] = [];
  let row = 0;
  for (const piece of batch) {
    tokens.set(piece.tokens, row);
    hidden?.set(piece.hidden ?? [], row * architecture.hiddenSize);
    for (let at = 0; at < piece.tokens.length; at++, row++) {
      positions[row] = piece.cache.length + at;
      if (at >= piece.tokens.length - piece.logits) wanted.push(row);
    }
  }
  return {
    ...network.tokenFeeds(tokens, positions, rows),
    ...pageFeeds(batch, architecture),
    ...(hidden && { hidden: { shape: [rows, architecture.hiddenSize], data: hidden } }),
    wanted: { shape: [wanted.length], data: Int32Array.from(wanted) },
  };
}

/** The function returns a view of the next rows of a matrix. */
function rowReader(matrix: Tensor | undefined): (rows: number) => Float32Array {
  if (matrix === undefined) throw new TypeError('an output of the step is missing');
  const [, width = 0] = matrix.shape;
  let end = 0;
  return (rows) => {
    end += rows * width;
    return matrix.data.subarray(end - rows * width, end);
  };
}
