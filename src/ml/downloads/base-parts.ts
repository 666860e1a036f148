import type { LayerRange } from '../../api/index.ts';
import { dropOldest } from '../../lib/base/index.ts';
import type { BaseLayout } from './base-format.ts';

/** The layers that a validator runs. Without any, it has what describes the model: the small files, the headers, and small tensors. */
export type WantedLayers = 'all' | readonly LayerRange[];

/** A piece of a layout, without padding. */
export type PlacedPiece = BaseLayout['pieces'][number] & {
  readonly path: string;
  /** Position in the stream of all chunks. */
  readonly position: number;
};

const LAYER = /[:.](?:layers?|blocks?|h)\.(\d{1,3})\./;
export const TOKEN_TABLE = /[:.](?:embed_tokens|wte|word_embeddings|tok_embeddings)\.weight$/;
export const OUTPUT_HEAD = /[:.]lm_head\.weight$/;

/** The layer of a piece, by its name. */
export const layerOf = (name: string): number | undefined => {
  const number = LAYER.exec(name.slice(name.indexOf(':')))?.[1];
  return number === undefined ? undefined : Number(number);
};

const MAX_REMEMBERED = 16;

type PartsOf<T> = (layout: BaseLayout, layers: WantedLayers) => readonly T[];

/** Validators ask for the same layers every few seconds, and a base has up to tens of thousands of chunks. */
function remembered<T>(find: PartsOf<T>): PartsOf<T> {
  const layouts = new WeakMap<BaseLayout, Map<string, readonly T[]>>();
  return (layout, layers) => {
    const [known, key] = [layouts.get(layout) ?? new Map<string, readonly T[]>(), JSON.stringify(layers)];
    const parts = known.get(key) ?? find(layout, layers);
    layouts.set(layout, known.set(key, parts));
    dropOldest(known, MAX_REMEMBERED);
    return parts;
  };
}

/** The pieces that are read to run some layers. The last stage has the table of tokens too, since its head may be tied to it. */
export const wantedPieces = remembered(findPieces);

function findPieces({ pieces }: BaseLayout, layers: WantedLayers): readonly PlacedPiece[] {
  const last = pieces.reduce((most, { name }) => Math.max(most, layerOf(name) ?? 0), 0);
  const runs = (layer: number): boolean =>
    layers === 'all' || layers.some(({ from, to }) => from <= layer && layer < to);
  const isWanted = (name: string): boolean => {
    const layer = layerOf(name);
    if (layer !== undefined) return runs(layer);
    return TOKEN_TABLE.test(name) ? runs(0) || runs(last) : !OUTPUT_HEAD.test(name) || runs(last);
  };
  let end = 0;
  return pieces.flatMap((piece) => {
    const [path = ''] = piece.name.split(':');
    end += piece.bytes;
    return path !== '' && isWanted(piece.name) ? { ...piece, path, position: end - piece.bytes } : [];
  });
}

/** The chunks with {@link wantedPieces}, in rising order. */
export const wantedChunks = remembered(findChunks);

function findChunks(layout: BaseLayout, layers: WantedLayers): number[] {
  const chunks = new Set<number>();
  for (const { position, bytes } of wantedPieces(layout, layers)) {
    const end = bytes === 0 ? 0 : (position + bytes) / layout.chunkBytes;
    for (let index = Math.floor(position / layout.chunkBytes); index < end; index++) chunks.add(index);
  }
  return [...chunks];
}
