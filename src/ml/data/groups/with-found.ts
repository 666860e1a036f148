/** Applies what was found in a table to the way in which it is read. */
import { type FoundColumns, hasOwnProbe, type Learning, type SplitWay } from '../../../api/index.ts';
import { defined } from '../../../lib/base/index.ts';
import type { Dataset, ReadContext } from '../dataset.ts';
import type { DataFile } from '../files/data-file.ts';
import type { SplitBasis } from '../stable-split.ts';
import type { DataSpec, TableSpec } from '../table-spec.ts';
import { ignoring } from '../typed/typed-table.ts';
import { type Findings, findColumns, isStatedFeature } from './find-columns.ts';

/** A spec with what was found, and what its table gets for that. */
export interface FoundReading {
  readonly spec: TableSpec;
  readonly found: Pick<Dataset, 'found' | 'repeated'>;
}

export interface SearchRules {
  /** False: what is found changes neither the split nor the features. */
  readonly isApplied: boolean;
  /** The ways in which a found column may split the rows. */
  readonly ways: readonly SplitWay['kind'][];
  readonly earlier?: FoundColumns | undefined;
  /** With differential privacy, no private row may decide how the others are used. So such a file is not searched. */
  readonly isSecret?: boolean;
}

/** The rules for the table from which a Model holds out rows. They allow the ways that its spec could name. */
export function searchRulesOf(
  { data, learning }: { readonly data: DataSpec; readonly learning?: Partial<Learning> },
  basis: SplitBasis | undefined,
): SearchRules {
  const record = typeof basis === 'object' ? basis : undefined;
  const hasOwnBeside = data.partition === 'own' && !hasOwnProbe(data);
  const isPrivate = learning?.privacy !== undefined;
  // Rows that were trained on can be the newest, so a later export keeps a random split.
  const isRandom = record !== undefined && record.by === undefined;
  return {
    isApplied: data.split.findGroups === true,
    ways: [
      ...(isPrivate && !hasOwnBeside ? [] : (['group'] as const)),
      ...(isPrivate || hasOwnBeside || isRandom || data.users !== undefined ? [] : (['time'] as const)),
    ],
    isSecret: isPrivate && hasOwnProbe(data),
    earlier: data.split.findGroups === true ? record?.found : undefined,
  };
}

export async function withFound(
  file: DataFile,
  name: string,
  spec: TableSpec,
  context: ReadContext,
  rules: SearchRules,
): Promise<FoundReading> {
  const findings = rules.isSecret ? {} : await findColumns(file, name, spec, context, rules.earlier);
  return applied(spec, findings, rules);
}

export function applied(spec: TableSpec, findings: Findings, { isApplied, ways }: SearchRules): FoundReading {
  const { group, time, isAlike } = findings;
  const [kind, column] = group === undefined ? (['time', time] as const) : (['group', group] as const);
  const isOpen = isApplied && spec.splitWay === undefined && column !== undefined && ways.includes(kind);
  const splitWay = isOpen ? { kind, column } : spec.splitWay;
  const flatters = splitWay === undefined && isAlike === true;
  const counted = { ...spec, groupColumn: splitWay?.kind === 'group' ? undefined : group };
  if (!isApplied) return { spec: counted, found: flatters ? { repeated: group } : {} };
  const stated = spec.splitWay?.kind === 'group' ? [spec.splitWay.column] : [];
  const isSettled = ignoring([...(spec.ignore ?? []), ...(spec.schema?.columns.map(({ name = '' }) => name) ?? [])]);
  const isFeature = isStatedFeature(spec);
  // Beside texts, no column is a feature.
  const names = spec.text === undefined ? [...stated, ...(findings.ignored ?? [])] : [];
  const ignored = [...new Set(names)].filter(
    // The reader refuses a group that is the label.
    (name) => !isSettled(name) && !isFeature(name) && !ignoring([spec.label ?? ''])(name),
  );
  const kept = defined({ group, time: isOpen ? time : undefined, ignored: findings.ignored });
  return {
    spec: {
      ...counted,
      splitWay,
      ...(isOpen && { isWayFound: true }),
      ...(ignored.length > 0 && { ignore: [...(spec.ignore ?? []), ...ignored], alsoIgnored: ignored }),
    },
    found: { ...(Object.keys(kept).length > 0 && { found: kept }), ...(flatters && { repeated: group }) },
  };
}
