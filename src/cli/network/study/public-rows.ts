/** Checks the public rows of a Model that the inviter has written. Otherwise all owners would sign it before a validator reads them. */
import { tmpdir } from 'node:os';
import { isTraining, isWebUrl, ModelSpec } from '../../../api/index.ts';
import { failed } from '../../../client/errors.ts';
import {
  DataError,
  DEFAULT_DATA_LIMITS,
  type LoadedFile,
  loadData,
  readTable,
  tableSpecOf,
} from '../../../ml/data/index.ts';
import { heldOutRows } from '../../../ml/learning/index.ts';
import { type AgreedModel, fromAgreed, printable } from '../../../network/joint/index.ts';
import type { Io } from '../../io.ts';

/** The check must not keep the command waiting. */
const DOWNLOAD = { maxBytes: 64 * 1024 * 1024, deadlineMilliseconds: 10_000 };

/** It opens the URL of the Model, so it is not for the Models of others. @throws CommandError if validators would refuse the rows */
export async function checkPublicRows({ uid, name, spec: agreed }: AgreedModel, io: Io): Promise<void> {
  const spec = ModelSpec.parse(fromAgreed(agreed));
  if (!isTraining(spec) || spec.architecture.pretrained !== undefined) return;
  const url = spec.data.source?.url;
  if (url === undefined || !isWebUrl(url)) return;
  let loaded: LoadedFile | undefined;
  try {
    loaded = await loadData(spec.data, { ...DOWNLOAD, dataDir: '', fetch, signal: io.signal });
    const context = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };
    const table = await readTable(loaded.file, 'data.source', tableSpecOf(spec.data, spec.task), context);
    try {
      heldOutRows(table, { model: { uid, name, spec, probeSeed: 0 } });
    } finally {
      table.close();
    }
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    const cause = printable(error.message);
    // Validators may reach an address that this machine does not.
    if (loaded === undefined && error.reason !== 'DataDigestMismatch')
      return io.note(`! The public rows in data.source were not checked. ${cause}`);
    throw failed(`The public rows of model ${name} cannot be used. ${cause}`, 'Correct the Model, and run this again.');
  } finally {
    await loaded?.release();
  }
}
