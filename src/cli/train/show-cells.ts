/** Validators do not quote the file that they refuse. Its owner has it here, so it is read again. */
import { isTraining, type Model, specOf } from '../../api/index.ts';
import { printable } from '../../client/pod/exchange.ts';
import { DataError, HIDDEN, tableSpecOf } from '../../ml/data/index.ts';
import { withFile } from '../data/read-file.ts';
import type { Io } from '../io.ts';
import { Untrainable } from './follow.ts';
import { inFlags } from './inspect.ts';

/** @returns the refusal with the cells that it hides, or else the error as it is */
export async function withCells(error: unknown, model: Model, file: string, io: Io): Promise<unknown> {
  const spec = specOf(model);
  if (!(error instanceof Untrainable && error.message.includes(HIDDEN) && isTraining(spec))) return error;
  const { name } = model.metadata;
  const { checkData } = await import('../../ml/learning/index.ts');
  const found = await withFile({ file, spec: tableSpecOf(spec.data, spec.task) }, io, (data, dataName) =>
    checkData({ model: { uid: name, name, spec, probeSeed: 0 }, data, dataName }, io.signal).catch(
      (one: unknown) => one,
    ),
  );
  const start = found instanceof DataError && `Model ${name}: ${found.reason}: `;
  if (!start || !error.message.startsWith(start)) return error;
  return new Untrainable('failed', `${start}${printable(inFlags(found.message))}`);
}
