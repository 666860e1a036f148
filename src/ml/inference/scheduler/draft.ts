/** A guess costs about an eighth of a step, and those after a shorter match are too often wrong. */
const MIN_MATCH = 3;
/** A draft has as many tokens as have matched, up to this. */
const MAX_DRAFT = 7;

/** Guesses the next tokens: those that followed where the sequence had its last ones before. This is known as prompt lookup decoding. */
export function draftOf(tokens: readonly number[], most: number): readonly number[] {
  let best = { match: 0, end: 0 };
  for (let end = tokens.length - 1; end > best.match && best.match < MAX_DRAFT; end--) {
    let match = 0;
    while (match < Math.min(end, MAX_DRAFT) && tokens[end - 1 - match] === tokens[tokens.length - 1 - match]) match++;
    if (match > best.match) best = { match, end };
  }
  if (best.match < MIN_MATCH) return [];
  return tokens.slice(best.end, best.end + Math.min(most, best.match));
}
