import type { Library, LibraryTokenizer, Step } from './library.ts';

/** Returns a function that gives the UTF-8 bytes of a token within a text. @param decoder as in tokenizer.json */
export function tokenBytes(
  decoder: unknown,
  tokenizer: LibraryTokenizer,
  library: Library,
): (id: number) => Uint8Array {
  const added = new Map(tokenizer.added_tokens.map(({ id, content }) => [id, content]));
  const { byte_encoder } = new library.ByteLevelPreTokenizer({});
  const byteOf = new Map(Object.entries(byte_encoder).map(([byte, character]) => [character, Number(byte)]));
  const isByteLevel = hasByteLevel(decoder as Step | null);
  return (id) => {
    const token = added.get(id) ?? tokenizer.id_to_token(id) ?? '';
    if (isByteLevel)
      return added.has(id) ? Buffer.from(token) : Uint8Array.from(token, (character) => byteOf.get(character) ?? 0);
    const hex = /^<0x([0-9A-F]{2})>$/.exec(token)?.[1];
    return hex === undefined ? Buffer.from(token.replaceAll('\u2581', ' ')) : Buffer.from(hex, 'hex');
  };
}

const hasByteLevel = (step: Step | null): boolean =>
  step?.type === 'ByteLevel' || (Array.isArray(step?.decoders) && step.decoders.some(hasByteLevel));
