/** Finds the one way in which a site writes the rows of a Model. Commands and validators both ask this. See ADR 143. Pure. */
import { type Mapping, type ModelSpec, type OwnReading, ownFileOf } from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import { asOwn, type TableSpec } from '../table-spec.ts';
import { flagsOfMapping } from './flags.ts';

/** How a site writes its rows. `label` is the name after the mapping, which is empty if only the dialect is the site's own. */
export interface SiteMapping extends Pick<TableSpec, 'label' | 'dialect'> {
  /** One of the validators that have it. */
  readonly validator: string;
  readonly mapping: Mapping;
}

export interface SiteOptions {
  /** `spec.data` of the site's ValidatorNodes that have one. */
  readonly nodes: readonly (OwnReading & { readonly node: string })[];
  /** The validator whose mapping is wanted. Default: the one that all have. */
  readonly choice?: string | undefined;
  /** Whether files are read. Requests have no header, separator or encoding, so validators may differ in those. */
  readonly readsFiles: boolean;
}

export type SiteChoice =
  /** Without `site`, rows are written as the Model has them. */
  | { readonly kind: 'found'; readonly site: SiteMapping | undefined }
  | { readonly kind: 'different' | 'no-such-validator'; readonly validators: readonly string[] };

export const hasRules = (mapping: Mapping | undefined): boolean => flagsOfMapping(mapping).length > 0;

export function siteMappingOf({ data, code }: Pick<ModelSpec, 'data' | 'code'>, options: SiteOptions): SiteChoice {
  const { nodes, choice, readsFiles } = options;
  // The entry of a validator that is gone still tells how its owner writes files.
  const readings =
    data?.partition === 'own' && code === undefined
      ? [...(data.ownFiles ?? []), ...nodes.filter(({ node }) => ownFileOf(data, node) === undefined)]
      : [];
  const ofModel = { label: data?.label, dialect: data?.dialect };
  const all = readings.map((reading): SiteMapping => {
    const { mapping = {}, label, dialect } = asOwn<TableSpec>({ format: 'auto', ...ofModel }, reading);
    if (hasRules(mapping)) return { validator: reading.node, mapping, label, dialect };
    const { dates, decimal } = dialect ?? {};
    return {
      validator: reading.node,
      mapping: {},
      label: ofModel.label,
      dialect: { ...ofModel.dialect, dates, decimal },
    };
  });
  const validators = all.map(({ validator }) => validator);
  const asked = all.filter(({ validator }) => (choice ?? validator) === validator);
  const [first] = asked;
  if (first === undefined)
    return choice === undefined ? { kind: 'found', site: undefined } : { kind: 'no-such-validator', validators };
  const meaningOf = ({ mapping, label, dialect }: SiteMapping): unknown =>
    readsFiles && hasRules(mapping)
      ? [mapping, label, dialect]
      : [flagsOfMapping({ columns: mapping.columns }), dialect?.dates];
  if (asked.some((other) => !deepEqual(meaningOf(other), meaningOf(first)))) return { kind: 'different', validators };
  // A decimal mark that is not stated is detected in a file, and a request must do without it.
  const isOneMark = asked.every(({ dialect }) => dialect?.decimal === first.dialect?.decimal);
  const dialect = { ...first.dialect, ...(!isOneMark && { decimal: undefined }) };
  const isOwnDialect = (['dates', 'decimal'] as const).some(
    (field) => dialect[field] !== undefined && dialect[field] !== ofModel.dialect?.[field],
  );
  return { kind: 'found', site: hasRules(first.mapping) || isOwnDialect ? { ...first, dialect } : undefined };
}
