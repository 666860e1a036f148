import type { Sample } from './samples.ts';

const column = { name: 'sex', values: [{ from: ['M'], to: 'male' }] };

const FIELDS: Readonly<Record<string, Sample>> = {
  header: { valid: [['age', 'sex', 'ill']], nonsense: [[], ['']] },
  columns: { valid: [[{ name: 'age', from: 'years' }]], nonsense: [[], [{}]] },
  'columns.0.name': { valid: ['gender'], nonsense: [''] },
  'columns.0.from': { valid: ['Geschlecht'], nonsense: [''] },
  'columns.0.unknown': { valid: [['0', '?']], nonsense: [[]] },
  'columns.0.values': { valid: [[{ from: ['F'], to: 'female' }]], nonsense: [[], [{}]] },
  'columns.0.values.0.from': { valid: [['m', '1']], nonsense: [[]] },
  'columns.0.values.0.to': { valid: ['man'], nonsense: [''] },
  'columns.0.factor': { valid: ['0.45359'], nonsense: ['0', '-1', '1,5'] },
  'columns.0.absent': { valid: [true] },
};

/** @param path of a mapping in the spec of the kind @param alongside what makes the object around it valid */
export const mappingSamples = (kind: string, path: string, alongside: Sample['alongside']): Record<string, Sample> =>
  Object.fromEntries(
    Object.entries(FIELDS).map(([field, sample]) => [
      `${kind}.${path}.${field}`,
      { ...sample, alongside: { ...alongside, [path]: { columns: [column] } } },
    ]),
  );
