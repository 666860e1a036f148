import type { KubeObject } from '../json.ts';
import type { Column } from '../resource.ts';
import { ageText } from './age.ts';

/** Reads a cell from an object of the kind `T`. */
type Cell<T> = (object: KubeObject & T, now: number) => unknown;

/** A text column. */
export const text = <T>(name: string, description: string, cell: Cell<T>): Column => ({
  name,
  type: 'string',
  description,
  cell: (object, now) => cell(as<T>(object), now),
});

export const number = <T>(name: string, description: string, cell: Cell<T>): Column => ({
  ...text(name, description, cell),
  type: 'integer',
});

/** A column that only `-o wide` shows. */
export const wide = (column: Column): Column => ({ ...column, priority: 1 });

export const NAME: Column = {
  ...text('Name', 'Name must be unique within a namespace.', ({ metadata }) => metadata.name),
  format: 'name',
};

export const AGE: Column = text('Age', 'Time since the object was created.', ({ metadata }, now) =>
  ageText(metadata.creationTimestamp, now),
);

/** Casts an object to the type of its kind. Stored objects have been checked against the schema. */
export const as = <T>(object: KubeObject): KubeObject & T => object as KubeObject & T;
