import type { LayerRange } from '../api/index.ts';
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

const layerOf = (name: string): number | undefined => {
  const number = LAYER.exec(name.slice(name.indexOf(':')))?.[1];
  return number === undefined ? undefined : Number(number);
};

/** The pieces that are read to run some layers. The last stage has the table of tokens too, since its head may be tied to it. */
export function wantedPieces({ pieces }: BaseLayout, layers: WantedLayers): readonly PlacedPiece[] {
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
export function wantedChunks(layout: BaseLayout, layers: WantedLayers): number[] {
  const chunks = new Set<number>();
  for (const { position, bytes } of wantedPieces(layout, layers)) {
    const end = bytes === 0 ? 0 : (position + bytes) / layout.chunkBytes;
    for (let index = Math.floor(position / layout.chunkBytes); index < end; index++) chunks.add(index);
  }
  return [...chunks];
}
