/** Adds the histories of Models to a charter. They get only the room that all other content leaves; see ADR 49. Pure. */
import { modelUid } from '../../api/index.ts';
import type { CharterHistory } from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';
import { charterBytesOf, SHARED_BYTES } from '../model/charter-room.ts';
import { charterHistoryOf } from '../objects/version-history.ts';
import type { CharterContent } from './part.ts';

/** An upper bound of one version with its lead, in bytes. */
const VERSION_BYTES = 176;

/** A Model whose history has no room loses only the copy in the charter: its validators and its status keep theirs. */
export function withHistories(content: CharterContent, models: readonly Model[]): CharterContent {
  const wanted = models.flatMap((model) => {
    const history = charterHistoryOf(model);
    return history === undefined ? [] : [{ uid: modelUid(model), history }];
  });
  if (wanted.length === 0) return content;
  let left = SHARED_BYTES - bytesOf(content, models);
  const fitting = new Map<string, CharterHistory>();
  // Without its history, validators with empty volumes would let a held-back version answer.
  for (const { uid, history } of wanted.toSorted((a, b) => Number(!a.history.isHeld) - Number(!b.history.isHeld))) {
    const bytes = (history.earlier.length + 1) * VERSION_BYTES;
    if (bytes > left) continue;
    left -= bytes;
    fitting.set(uid, history);
  }
  const entries = content.models.map((entry) => {
    const history = fitting.get(entry.uid);
    return history === undefined ? entry : { ...entry, history };
  });
  return { ...content, models: entries };
}

/** An upper bound of the encoded size. Apart from the fractions that specs can have, JSON is longer than CBOR. */
function bytesOf(content: CharterContent, models: readonly Model[]): number {
  const withoutSpecs = { ...content, models: content.models.map(({ spec, labels, pin, base, ...entry }) => entry) };
  const specBytes = models.reduce((sum, model) => sum + (charterBytesOf(model) ?? 0), 0);
  return Buffer.byteLength(JSON.stringify(withoutSpecs)) + specBytes;
}
