/** The metadata as clients get them. Validators pass the whole schema to each other, so it is cut down where it leaves. Pure. */
import { z } from 'zod';
import type { ModelSpec } from '../../api/index.ts';
import { indexOfName, type RowMapping, type SourceColumn, shownSchema, tableSchema } from '../data/index.ts';
import type { Terms } from './site-terms.ts';

const signature = z.looseObject({ inputs: z.record(z.string(), z.looseObject({})) });
const described = z.looseObject({
  schema: tableSchema.optional().catch(undefined),
  text: z.array(z.string()).optional(),
  metadata: z
    .object({ signature_def: z.object({ signature_def: z.object({ serving_default: signature.optional() }) }) })
    .optional(),
});
type Described = z.output<typeof described>;
type Rules = NonNullable<RowMapping['columns']>;

/** @param body the answer to the verb `metadata`, from this validator or a neighbour */
export function shownMetadata(body: string, spec: ModelSpec, terms: Terms): string {
  const whole = described.parse(JSON.parse(body));
  const shown = { ...whole, schema: whole.schema && shownSchema(whole.schema, spec) };
  if (terms.kind !== 'found') return JSON.stringify({ ...shown, mappings: terms.validators });
  const { mapping } = terms;
  return JSON.stringify({ ...(mapping?.columns ? atSite(shown, mapping.columns) : shown), mapping });
}

/** With the site's names and spellings. The field `columns` goes: an older `murmur` would map its rows too, and stops without it. */
function atSite({ columns: _, schema, text, metadata, ...rest }: Described, rules: Rules): object {
  const names = rules.map(({ name }) => name);
  const ruleOf = (name = '') => rules[indexOfName(names, name)];
  const isPresent = (name: string | undefined): boolean => ruleOf(name)?.absent !== true;
  const nameOf = (name: string): string => ruleOf(name)?.from ?? name;
  const serving = metadata?.signature_def.signature_def.serving_default;
  const inputs = Object.entries(serving?.inputs ?? {})
    .filter(([name]) => isPresent(name))
    .map(([name, input]) => [nameOf(name), { ...input, name: `${nameOf(name)}:0` }]);
  const columns = schema?.columns
    .filter(({ name }) => isPresent(name))
    .map((one) => columnAtSite(one, ruleOf(one.name)));
  return {
    ...rest,
    metadata: {
      signature_def: {
        signature_def: { serving_default: serving && { ...serving, inputs: Object.fromEntries(inputs) } },
      },
    },
    text: text?.filter(isPresent).map(nameOf),
    schema: schema && {
      ...schema,
      columns,
      ...(ruleOf(schema.label)?.factor !== undefined && { labelUnit: undefined }),
    },
  };
}

function columnAtSite(column: SourceColumn, rule: Rules[number] | undefined): object {
  if (rule === undefined) return column;
  const { name, from = column.name ?? name, values = [], factor } = rule;
  const spellings = values.flatMap((one) => one.from);
  const others = column.categories?.filter((category) => !values.some(({ to }) => to === category)) ?? [];
  return {
    ...column,
    name: from,
    ...(spellings.length > 0 && { categories: [...new Set([...spellings, ...others])] }),
    ...(factor !== undefined && { unit: undefined }),
  };
}
