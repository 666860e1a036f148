/** Whether validators are large enough for the weights of the code. Pure. */
import { codeMemoryBytes, codeVolumeBytes, type StoringSpec, withValue } from '../../../api/index.ts';
import type { Listed } from '../../../client/cluster/list.ts';
import { failed } from '../../../client/errors.ts';
import { count } from '../../../client/numbers.ts';
import { quoted } from '../../../client/repeated-flags.ts';
import { parseQuantity } from '../../../lib/base/index.ts';
import { inGibibytes, type Needs } from '../fleet.ts';
import { trainersOf } from './runtime.ts';

/** @param spec that of the Model, as far as it is known @param validators how many train it, if that is known */
export const needsOfCode = (weights: number, spec: StoringSpec | undefined, validators?: number): Needs => ({
  memoryBytes: codeMemoryBytes(weights),
  storageBytes: codeVolumeBytes(weights, spec, validators),
});

export interface RoomOptions {
  readonly network: string;
  readonly weights: number;
  readonly needs: Needs;
  /** The flags that select the cluster, for advice. */
  readonly where: string;
}

/** @throws CommandError with the command that enlarges the first validators that are too small */
export function checkRoom(listed: Listed, { network, weights, needs, where }: RoomOptions): void {
  for (const { kind, name, path, spec } of trainersOf(listed)) {
    if (spec.network !== network) continue;
    const lacking = [
      { field: 'resources.limits.memory', has: spec.resources.limits.memory, needed: needs.memoryBytes },
      { field: 'storage.size', has: spec.storage.size, needed: needs.storageBytes },
    ].filter(({ has, needed }) => has !== undefined && parseQuantity(String(has)) < needed);
    if (lacking.length === 0) continue;
    const sizes = lacking.map(({ field, has, needed }) => `${field} is ${has} instead of ${inGibibytes(needed)}`);
    const patch = lacking.reduce(
      (all, { field, needed }) => withValue(all, `${path}.${field}`, inGibibytes(needed)),
      {},
    );
    throw failed(
      `${kind} ${name} is too small for ${count(weights)} weights: ${sizes.join(', and ')}. Nothing was sent.`,
      `Enlarge it, and run this again: kubectl patch ${kind.toLowerCase()} ${name} ${where} --type merge -p ${quoted(JSON.stringify(patch))}`,
    );
  }
}
