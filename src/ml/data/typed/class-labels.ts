/** Whether a column of numbers is read by the names that its file has for them. See `data.classLabels`. Pure. */

import { safe } from '../safe-text.ts';
import type { TableSpec } from '../table-spec.ts';

export type NamesClasses = (column: string, names: readonly string[]) => boolean;

export const UNUSED_CLASS_NAMES = safe`The file has names for its classes, but their numbers are read. For the names, create a Model with data.classLabels: names.`;

/** A file for a model that exists is read as that model knows the column. */
export const namesClassesBy =
  ({ classLabels, schema, isDeclared }: Pick<TableSpec, 'classLabels' | 'schema' | 'isDeclared'>): NamesClasses =>
  (column, names) => {
    if (classLabels !== undefined || schema === undefined || isDeclared === true) return classLabels === 'names';
    const feature = schema.columns.find(({ name }) => name === column);
    const known = new Set(feature === undefined ? schema.classes : (feature.categories ?? feature.codes));
    return names.some((name) => known.has(name));
  };
