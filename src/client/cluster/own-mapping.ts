/** Finds the mapping with which this owner's validators read their files for a Model. See ADR 143. Pure. */
import { type Model, specOf, type ValidatorNode } from '../../api/index.ts';
import { flagsOfMapping, type SiteMapping, siteMappingOf } from '../../ml/data/index.ts';
import { usageError } from '../errors.ts';
import { printable } from '../pod/exchange.ts';

/** The flags `--mapping VALIDATOR` and `--no-mapping`. */
export interface MappingChoice {
  readonly mapping?: string | false | undefined;
}

export type OwnMapping = SiteMapping;

/** Undefined if files are written as the Model has it. @throws CommandError if validators differ, and none is chosen */
export function ownMappingOf(
  model: Model,
  all: readonly ValidatorNode[],
  { mapping: choice }: MappingChoice,
): OwnMapping | undefined {
  if (choice === false) return undefined;
  const [{ name }, spec] = [model.metadata, specOf(model)];
  const nodes = all.flatMap(({ metadata, spec: node }) =>
    node.network === spec.network && node.data !== undefined ? [{ ...node.data, node: metadata.name }] : [],
  );
  const found = siteMappingOf(spec, { nodes, choice, readsFiles: true });
  if (found.kind === 'found') return found.site;
  const names = found.validators.join(', ');
  if (found.kind === 'no-such-validator') {
    throw usageError(
      printable(`There is no validator ${choice} with own data for model ${name}.`),
      names === '' ? 'Leave out --mapping.' : `Set --mapping to one of: ${names}.`,
    );
  }
  throw usageError(
    `The validators of model ${name} read their files with different mappings, so it is not clear which names and units you use.`,
    `Add --mapping with one of ${names}. For those of the Model, add --no-mapping.`,
  );
}

/** Says that a mapping is applied, and how to do without. */
export function mappingNote(
  { validator, mapping }: Pick<OwnMapping, 'validator' | 'mapping'>,
  subject: string,
): string {
  const flags = [
    ...(mapping.header === undefined ? [] : ['--header ...']),
    ...flagsOfMapping({ columns: mapping.columns }),
  ];
  const how = flags.length === 0 ? `the dialect of ${validator}` : `the mapping of ${validator}: ${flags.join(' ')}`;
  return printable(`${subject} with ${how}. For the names and units of the Model, add --no-mapping.`);
}
