/** Finds the columns that a Model names and an owner's table lacks, and says how to map them. Pure. */
import type { SplitWay } from '../../../api/index.ts';
import { DataError } from '../errors.ts';
import { listed } from '../names.ts';
import { Problems } from '../problems.ts';
import { fromData, notData, type SafeText, safe } from '../safe-text.ts';
import type { TableSchema } from '../schema.ts';
import type { Columns } from '../text/column-names.ts';
import { isPlace } from '../text/text-columns.ts';
import { ignoring } from '../typed/typed-table.ts';
import { missingColumnAdvice, renameAdvice } from './advice.ts';

/** Each missing column is compared with all unused ones. One more than a refusal lists shows that there are further ones. */
const MAX_ADVISED = 101;

interface OwnColumnOptions {
  readonly schema?: TableSchema | undefined;
  readonly label?: string | undefined;
  readonly splitWay?: SplitWay | undefined;
  readonly text?: readonly string[] | undefined;
  readonly ignore?: readonly string[] | undefined;
  readonly missing?: string | undefined;
  readonly hasLabelsBeside?: boolean | undefined;
}

/** @throws DataError  */
export function checkOwnColumns({ file, names }: Columns, options: OwnColumnOptions): void {
  const { schema, text, label = schema?.label, splitWay, hasLabelsBeside, ignore = [], missing } = options;
  const inputs = text?.filter((name) => !isPlace(name)) ?? schema?.columns.flatMap(({ name }) => name ?? []) ?? [];
  const others = [hasLabelsBeside === true ? undefined : label, splitWay?.column].flatMap((name) =>
    name === undefined || isPlace(name) || inputs.includes(name) ? [] : name,
  );
  if (names === undefined) {
    // Its columns are taken by their places, unless the spec itself names one.
    const named = [hasLabelsBeside === true ? undefined : options.label, splitWay?.column, ...(text ?? [])].find(
      (name) => name !== undefined && !isPlace(name),
    );
    if (named === undefined) return;
    throw new DataError(
      'DataMalformed',
      safe`${file} has no header, but the model needs the column "${notData(named)}". Add a header, or name all columns with --header.`,
    );
  }
  const isUsed = ignoring([...inputs, ...others, ...ignore]);
  const has = ignoring(names);
  const unused = names.filter((name) => !isUsed(name));
  const problems = new Problems(file);
  const add = (name: string, advice: SafeText): void =>
    problems.addOne({
      message: safe`There is no column "${notData(name)}" in ${file}, but the model needs it. The columns are ${fromData(listed(names))}. ${advice}`,
    });
  for (const name of inputs.filter((one) => !has(one)).slice(0, MAX_ADVISED))
    add(name, missingColumnAdvice(name, unused, missing));
  for (const name of others.filter((one) => !has(one))) add(name, renameAdvice(name, unused));
  problems.check();
}
