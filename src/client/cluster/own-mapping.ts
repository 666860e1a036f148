/** Finds the mapping with which this owner's validators read their files for a Model. See ADR 143. Pure. */
import { type Mapping, type Model, type OwnReading, ownFileOf, type ValidatorNode } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { asOwn, flagsOfMapping, type TableSpec } from '../../ml/data/index.ts';
import { usageError } from '../errors.ts';
import { printable } from '../pod/exchange.ts';

/** The flags `--mapping VALIDATOR` and `--no-mapping`. */
export interface MappingChoice {
  readonly mapping?: string | false | undefined;
}

/** How the owner writes its files. `label` is the name after the mapping. */
export interface OwnMapping extends Pick<TableSpec, 'label' | 'dialect'> {
  /** One of the validators that have it. */
  readonly validator: string;
  readonly mapping: Mapping;
}

type Reader = OwnReading & { readonly node: string };

/** Undefined if files are written as the Model has it. @throws CommandError if validators differ, and none is chosen */
export function ownMappingOf(
  { metadata: { name }, spec }: Model,
  nodes: readonly ValidatorNode[],
  { mapping: choice }: MappingChoice,
): OwnMapping | undefined {
  if (choice === false) return undefined;
  const { data } = spec;
  const ofNodes = nodes.flatMap(({ metadata, spec: node }): readonly Reader[] =>
    node.network === spec.network && node.data !== undefined && ownFileOf(data, metadata.name) === undefined
      ? [{ ...node.data, node: metadata.name }]
      : [],
  );
  // The entry of a validator that is gone still tells how its owner writes files.
  const all = data?.partition === 'own' && spec.code === undefined ? [...(data.ownFiles ?? []), ...ofNodes] : [];
  const readers = all.map((reading) => {
    const { mapping, label, dialect } = asOwn<TableSpec>(
      { format: 'auto', label: data?.label, dialect: data?.dialect },
      reading,
    );
    const isEmpty = mapping === undefined || flagsOfMapping(mapping).length === 0;
    return { validator: reading.node, written: isEmpty ? undefined : { mapping, label, dialect } };
  });
  const names = readers.map(({ validator }) => validator).join(', ');
  const chosen = choice === undefined ? readers[0] : readers.find(({ validator }) => validator === choice);
  if (choice !== undefined && chosen === undefined) {
    throw usageError(
      printable(`There is no validator ${choice} with own data for model ${name}.`),
      names === '' ? 'Leave out --mapping.' : `Set --mapping to one of: ${names}.`,
    );
  }
  if (choice === undefined && readers.some(({ written }) => !deepEqual(written, chosen?.written))) {
    throw usageError(
      `The validators of model ${name} read their files with different mappings, so it is not clear which names and units you use.`,
      `Add --mapping with one of ${names}. For those of the Model, add --no-mapping.`,
    );
  }
  return chosen?.written && { validator: chosen.validator, ...chosen.written };
}

/** Says that a mapping is applied, and how to do without. */
export function mappingNote(
  { validator, mapping }: Pick<OwnMapping, 'validator' | 'mapping'>,
  subject: string,
): string {
  const flags = flagsOfMapping({ columns: mapping.columns });
  const all = [...(mapping.header === undefined ? [] : ['--header ...']), ...flags].join(' ');
  return printable(
    `${subject} with the mapping of ${validator}: ${all}. For the names and units of the Model, add --no-mapping.`,
  );
}
