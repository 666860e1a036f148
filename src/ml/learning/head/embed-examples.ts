import { fromLittleEndian, littleEndian } from '../../../lib/codec/index.ts';
import {
  type Dataset,
  groupingOf,
  identitiesOf,
  keysOf,
  OWN_DATA,
  type RawExampleSets,
  type RawExamples,
  type ReadContext,
  type SafeText,
  TableBuilder,
} from '../../data/index.ts';
import type { Embedder, Part } from './embedder.ts';
import type { EmbeddingKeeper, EmbeddingPart } from './embedding-keeper.ts';

export interface EmbedContext extends ReadContext {
  /** Name of the shared file, for messages. */
  readonly file: SafeText;
  readonly embedder: Embedder;
  /** Absent: everything is computed, and nothing is kept. */
  readonly keeper: EmbeddingKeeper | undefined;
  /** With `data.probe: own`, the shared examples are the validator's own. Their embeddings are neither sent nor asked for. */
  readonly isPrivate?: boolean;
}

/**
 * The tables of the embeddings of all examples. A validator first computes its share of the shared data, for which others wait, then
 * its own rows, and only then waits for the others.
 *
 * Exact embeddings are never taken from others. A sample would miss one wrong bit, and that bit would make all claims of this validator
 * incomparable. So they are kept like those of own rows.
 * @throws DataError, PretrainedError
 */
export async function embedExamples(
  examples: RawExampleSets,
  context: EmbedContext,
): Promise<{ readonly shared: Dataset; readonly own?: Dataset }> {
  const { embedder, keeper } = context;
  const isPrivate = context.isPrivate === true || (embedder.isExact && examples.own === undefined);
  const mine = isPrivate ? examples.shared : examples.own;
  const sharedParts = isPrivate ? [] : embedder.partsOf(examples.shared, 'shared');
  const ownParts = mine === undefined ? [] : embedder.partsOf(mine, 'own');
  const plain = ({ key, bytes }: Part): EmbeddingPart => ({ key, bytes });
  await keeper?.begin({ shared: sharedParts.map(plain), own: ownParts.map(plain) });
  await gather(sharedParts, false, context);
  const file = isPrivate && context.isPrivate !== true ? context.file : OWN_DATA;
  const own = mine && (await tableOf(mine, ownParts, { ...context, file }));
  try {
    await gather(sharedParts, true, context);
    if (isPrivate && own !== undefined) return { shared: own };
    return { shared: await tableOf(examples.shared, sharedParts, context), ...(own && { own }) };
  } catch (error) {
    own?.close();
    throw error;
  }
}

/** Computes or checks the shared parts that the keeper asks for. */
async function gather(parts: readonly Part[], mayWait: boolean, context: EmbedContext): Promise<void> {
  const { keeper, embedder, file, onProgress } = context;
  if (keeper === undefined) return;
  for (let work = await keeper.next(mayWait); work !== undefined; work = await keeper.next(mayWait)) {
    const { index, missing, received } = work;
    const part = parts[index];
    if (part === undefined) throw new RangeError(`${file} has no part ${index}.`);
    onProgress?.({ file, step: 'embedding', bytes: parts.length - missing, of: parts.length });
    const isRight = received !== undefined && (await embedder.isRight(part, floatsOf(received)));
    if (received !== undefined && !isRight) await keeper.refuse();
    await keeper.write(part.key, isRight ? received : littleEndian(await embedder.compute(part)));
  }
}

/** Reads the parts into a table, and computes those that are not kept. */
async function tableOf(examples: RawExamples, parts: readonly Part[], context: EmbedContext): Promise<Dataset> {
  const { embedder, keeper, file, onProgress } = context;
  const { dimensions } = embedder;
  const { labels, classes, schema, notes } = examples;
  const task = classes === 0 ? 'regression' : 'classification';
  const builder = new TableBuilder(
    { file, shape: [dimensions], classes, task, kind: 'float32' },
    { ...context, onProgress: undefined },
  );
  try {
    for (const [index, part] of parts.entries()) {
      let bytes = await keeper?.read(part.key);
      if (bytes?.length !== part.bytes) {
        onProgress?.({ file, step: 'embedding', bytes: index, of: parts.length });
        bytes = littleEndian(await embedder.compute(part));
        await keeper?.write(part.key, bytes);
      }
      const embeddings = floatsOf(bytes);
      for (const [i, row] of part.rows.entries()) {
        builder.next.set(embeddings.subarray(i * dimensions, (i + 1) * dimensions));
        builder.add(labels[row] ?? 0);
      }
    }
    return {
      ...builder.finish({ schema, notes }),
      identities: identitiesOf(examples.digests),
      keys: keysOf(examples.digests),
      ...groupingOf(examples.digests),
    };
  } catch (error) {
    builder.discard();
    throw error;
  }
}

/** Copies the bytes, since they need not be aligned. */
const floatsOf = (bytes: Uint8Array): Float32Array => fromLittleEndian(new Uint8Array(bytes).buffer);
