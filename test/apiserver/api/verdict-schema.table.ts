import type { Case } from './verdict.table.ts';

type Fields = Readonly<Record<string, unknown>>;
const classes = ['well', 'ill'];
const target = { offset: '-2.5', factor: '0.1' };
const AGE = { name: 'age' };
const FILE = { node: 'west', cid: `bafyrei${'a'.repeat(52)}` };
const LORA = { pretrained: { hub: 'birds/songs', lora: { rank: 8 } } };

const own = (data: Fields, says?: string, spec: Fields = {}): Case => ({
  title: `with own data and ${JSON.stringify({ ...data, ...spec })}`,
  kind: 'Model',
  spec: { data: { partition: 'own', schema: { columns: [AGE], classes }, ...data }, ...spec },
  ...(says === undefined ? {} : { says }),
});
const column = (fields: Fields, says?: string): Case =>
  own({ schema: { columns: [{ ...AGE, ...fields }], classes } }, says);

/** Models with `data.schema`, or without `data.source`. */
export const SCHEMA_CASES: readonly Case[] = [
  own({ probe: 'own' }, undefined, { learning: { baseline: true } }),
  own({ probe: 'source', source: { builtin: 'digits' } }),
  own({ probe: 'source' }, 'data.probe must be source with data.source'),
  own({ probe: 'own', source: { builtin: 'digits' } }, 'data.probe must be source with data.source'),
  own({ partition: 'iid' }, 'Without shared data, set data.partition: own'),
  own({ ownFiles: [FILE] }),
  own({ ownFiles: [{ ...FILE, cid: 'west.csv' }] }, 'data.ownFiles.cid must be the CID'),
  own({ ownFiles: [FILE], partition: 'iid', source: { builtin: 'digits' } }, 'data.ownFiles requires data.partition'),
  own({ sha256: 'e'.repeat(64) }, 'cannot be used without data.source'),
  own({ schema: undefined }, 'data.schema is required without data.source'),
  own({ schema: { columns: [AGE] } }, 'data.schema.classes is required with task: classification'),
  own({ schema: { columns: [AGE], target } }, undefined, { task: 'regression' }),
  own({ schema: { columns: [AGE] } }, 'data.schema.target is required', { task: 'regression' }),
  own({ schema: { classes } }, 'data.schema.columns is required for a table'),
  own({ schema: { classes }, shape: [8, 8, 1] }),
  own({ classes: 3 }, 'data.classes must be the number of data.schema.classes'),
  own({ scale: '16' }, 'data.scale cannot be used with data.schema.columns'),
  own({ schema: undefined }, undefined, { task: 'generation', architecture: LORA }),
  own({ schema: {} }, 'data.schema cannot be used with task: generation', { task: 'generation', architecture: LORA }),
  own({ schema: { classes } }, 'learning.baseline cannot be used', {
    architecture: LORA,
    learning: { baseline: true },
  }),
  column({ offset: '-2.5', factor: '0.05' }),
  column({ offset: '1e3' }, 'data.schema.columns.offset must be a decimal number'),
  column({ kind: 'category' }, 'data.schema.columns.categories is required with kind: category'),
  column({ categories: ['young'], factor: '2' }, 'categories cannot be used with offset, factor or unit'),
  column({ fill: '40' }, 'data.schema.columns.fill has no effect without data.missing: fill'),
];
