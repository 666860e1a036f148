import { usageError } from '../../../client/errors.ts';
import { checkSumFlag, type SumFlags, withRoundsFlags } from '../../common-rounds/choice.ts';
import type { Io } from '../../io.ts';
import { modelOfCode, type OwnCodeFlags } from '../../network/own-code.ts';
import { yamlText } from '../../render/yaml.ts';
import { findCode } from '../../train/code/source.ts';
import { checkName } from '../../train/new-model.ts';

/** Prints the Model of some code, for `propose --model`. */
export async function networkModel(
  path: string,
  flags: OwnCodeFlags & SumFlags & { readonly name?: string },
  io: Io,
): Promise<void> {
  checkName(flags.name);
  checkSumFlag(flags);
  const source = await findCode(path, io.folder);
  if (source === undefined)
    throw usageError(
      `${path} is neither a Python script nor a Flower app.`,
      'For a table, murmur data FILE --schema suggests the fields of a Model.',
    );
  const manifest = withRoundsFlags(await modelOfCode(source, flags, io), flags);
  io.out.write(yamlText(manifest, { hasShortLists: true }));
}
