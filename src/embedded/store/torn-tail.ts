/** Finds the end of what a kill or a power cut has left of the journal. Pure. */
import { parseRecord } from '../json.ts';

/**
 * The length of the lines that can be replayed. The rest was never synced: an incomplete last line, or everything from a line with zeros,
 * which some file systems leave if later blocks reach the disk first. Zeros in a line that was synced are damage, and are not cut off.
 */
export function intactLength(bytes: Buffer): number {
  const whole = bytes.lastIndexOf('\n') + 1;
  const zero = bytes.subarray(0, whole).indexOf(0);
  if (zero === -1) return whole;
  const torn = bytes.lastIndexOf('\n', zero) + 1;
  // Each line says how many bytes before it were not synced when it was written.
  for (let at = bytes.indexOf('\n', zero) + 1; at < whole; at = bytes.indexOf('\n', at) + 1) {
    const line = parseRecord(bytes.toString('utf8', at, bytes.indexOf('\n', at)));
    if (line === undefined) continue;
    if (at - (typeof line.unsynced === 'number' ? line.unsynced : 0) > torn) return whole;
  }
  return torn;
}
