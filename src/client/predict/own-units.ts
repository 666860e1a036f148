/** Gives the predictions of a regression the unit that its owner's labels have. Pure. */
import type { MappedColumn } from '../../api/index.ts';
import { DataError, inUnitOfSite, type MappedLabelOptions, mappedLabelOf } from '../../ml/data/index.ts';
import type { OwnMapping } from '../cluster/own-mapping.ts';
import { usageError } from '../errors.ts';
import { printable } from '../pod/exchange.ts';
import type { Answer } from './instances.ts';

/** @throws CommandError if the label is in doubt */
export function ownLabelOf(
  own: OwnMapping | undefined,
  inputs: Pick<MappedLabelOptions, 'schema' | 'text'>,
): MappedColumn | undefined {
  try {
    return mappedLabelOf({ ...own, schema: inputs.schema, text: inputs.text });
  } catch (error) {
    throw error instanceof DataError ? usageError(printable(error.message)) : error;
  }
}

/** Receipts keep the answer as it was signed. @param factor from the owner's unit to that of the Model */
export const inOwnUnit = (answer: Answer, factor: string | undefined): Answer =>
  factor === undefined
    ? answer
    : {
        ...answer,
        predictions: answer.predictions.map((outputs) => outputs && inUnitOfSite(outputs, Number(factor))),
      };
