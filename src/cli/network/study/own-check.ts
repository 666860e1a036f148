/** Checks an owner's file against a Model, and shows it beside what the other owners have told of theirs. */
import type { Profile } from '../../../ml/data/index.ts';
import type { AgreedModel } from '../../../network/joint/index.ts';
import type { Io } from '../../io.ts';
import { checkOwnFile, type OwnFile } from '../own-table.ts';
import { checkProfiles, schemaOf } from './common-model.ts';
import { comparisonLines, warningsOf } from './comparison.ts';
import type { OwnerProfiles } from './formats.ts';

export interface CheckedTable {
  /** Undefined unless the Model has columns. It has not left this machine. */
  readonly profile: Profile | undefined;
  readonly warnings: readonly string[];
}

/** @throws CommandError if the file does not fit */
export async function compareOwnFile(
  model: AgreedModel,
  own: OwnFile,
  others: OwnerProfiles,
  io: Io,
): Promise<CheckedTable> {
  checkProfiles(model, others);
  const { profile, misfits } = await checkOwnFile(model, own, io);
  const schema = schemaOf(model);
  const comparison = profile && schema && { schema, own: profile, others };
  const found = comparison === undefined ? [] : warningsOf(comparison);
  const isNamed = (misfit: string): boolean =>
    found.some(({ owner, column }) => owner === undefined && misfit.startsWith(`Column ${column} `));
  const warnings = [...misfits.filter((one) => !isNamed(one)), ...found.map(({ text }) => text)];
  if (comparison !== undefined && others.length > 0) io.note([...comparisonLines(comparison), ''].join('\n'));
  for (const warning of warnings) io.note(`! ${warning}`);
  return { profile, warnings };
}
