/** A grapheme with more bytes is replaced character by character. */
const MAX_GRAPHEME_BYTES = 5;
/** The longest replacement of Unicode's compatibility forms has 33 bytes. */
const MAX_REPLACEMENT_BYTES = 256;
const HAS_VALUE = 1 << 8;
const IS_FAR = 1 << 9;

/**
 * The normalizer of a SentencePiece model.
 * @param encoded `precompiled_charsmap`, in base64: the size of a double-array trie over UTF-8, the trie, and the replacements, each
 * ended by a zero
 */
export function characterMap(encoded: string): (text: string) => string {
  const bytes = Buffer.from(encoded, 'base64');
  if (bytes.length === 0) return (text) => text;
  const replacements = bytes.subarray(4 + bytes.readUInt32LE(0));
  const unitAt = (index: number): number => bytes.readUInt32LE(4 + 4 * index);
  const offsetOf = (unit: number): number => (unit >>> 10) << (unit & IS_FAR ? 8 : 0);
  // As in Python, the shortest prefix that is in the trie replaces the whole key.
  const lookUp = (key: string): string | undefined => {
    let node = offsetOf(unitAt(0));
    for (const byte of Buffer.from(key)) {
      const unit = unitAt(node ^ byte);
      if (byte === 0 || (unit & 0x800000ff) !== byte) return undefined;
      node ^= byte ^ offsetOf(unit);
      if ((unit & HAS_VALUE) === 0) continue;
      const found = replacements.subarray(unitAt(node) & 0x7fffffff).subarray(0, MAX_REPLACEMENT_BYTES);
      return found.toString('utf8', 0, found.indexOf(0));
    }
    return undefined;
  };
  const byCharacter = (text: string): string => Array.from(text, (one) => lookUp(one) ?? one).join('');
  const byGrapheme = ({ segment }: Intl.SegmentData): string =>
    (Buffer.byteLength(segment) <= MAX_GRAPHEME_BYTES ? lookUp(segment) : undefined) ?? byCharacter(segment);
  const graphemes = new Intl.Segmenter('en');
  // Finding graphemes is slow, and printable ASCII needs none.
  return (text) =>
    text.replace(/ ?[^ ]+| /g, (word) =>
      /^[ -~]+$/.test(word) ? byCharacter(word) : Array.from(graphemes.segment(word), byGrapheme).join(''),
    );
}
