import * as dagCbor from '@ipld/dag-cbor';
import { isRecord } from '../base/index.ts';

/**
 * What a receiver gets of some JSON that is sent as DAG-CBOR, and the size in bytes; undefined if it cannot be sent or not be read.
 *
 * Not all JSON can. The encoder takes an object with equal fields `/` and `bytes` for a link. A text loses unpaired surrogates and a
 * leading byte order mark, so two keys can become one. And `0.1` takes nine bytes.
 */
export function roundTrip(json: object): { readonly received: unknown; readonly bytes: number } | undefined {
  try {
    const bytes = dagCbor.encode(JSON.parse(JSON.stringify(json, withDistinctKeys)));
    return { received: dagCbor.decode(bytes), bytes: bytes.byteLength };
  } catch {
    return undefined; // The library's errors have no class of their own.
  }
}

/** The message for a spec that does not survive {@link roundTrip}. */
export const UNENCODABLE =
  'The spec cannot be sent to validators: remove keys named "/", unpaired surrogates and byte order marks from it.';

/** The encoder would accept keys that are equal in UTF-8, and print a warning for each pair. */
function withDistinctKeys(_key: string, value: unknown): unknown {
  const keys = isRecord(value) ? Object.keys(value) : [];
  if (keys.length < 2 || new Set(keys.map((key) => key.toWellFormed())).size === keys.length) return value;
  throw new RangeError('two keys are equal in UTF-8');
}
