/** Refuses the flags of `murmur predict` that cannot work for a Model with its own code. Pure. */
import type { Model } from '../../../api/index.ts';
import type { MappingChoice } from '../../cluster/own-mapping.ts';
import { usageError } from '../../errors.ts';

export interface CodeFlags extends MappingChoice {
  readonly threshold?: string;
  readonly verify?: boolean;
  readonly saveReceipts?: string;
  readonly allowUnknown?: boolean;
  readonly column?: readonly string[];
}

const NOT_REPEATABLE = 'this machine cannot compute its answers again';
const NOT_MAPPED = 'its rows are sent as they are in the file';

/** @throws CommandError */
export function checkCodeFlags({ metadata: { name }, spec }: Model, flags: CodeFlags): void {
  if (spec.code === undefined) return;
  const refusals = [
    ['--threshold', flags.threshold !== undefined, 'its outputs are not known to be probabilities of classes'],
    ['--save-receipts', flags.saveReceipts !== undefined, NOT_REPEATABLE],
    ['--verify', flags.verify === true, NOT_REPEATABLE],
    ['--mapping', typeof flags.mapping === 'string', NOT_MAPPED],
    ['--no-mapping', flags.mapping === false, NOT_MAPPED],
    ['--allow-unknown', flags.allowUnknown === true, 'validators know no categories of it'],
    ['--column', flags.column !== undefined, 'it gets all columns but those of --keep'],
  ] as const;
  for (const [flag, isGiven, reason] of refusals)
    if (isGiven)
      throw usageError(
        `${flag} cannot be used with model ${name}, which has its own code: ${reason}.`,
        `Leave out ${flag}.`,
      );
}
