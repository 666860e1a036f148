import { seeded } from '../../../../src/lib/base/index.ts';

/** The data of a Model without a shared file. */
export const WARD_DATA = {
  partition: 'own',
  label: 'outcome',
  missing: 'drop',
  schema: {
    columns: [
      { name: 'age', offset: '50', factor: '0.05' },
      { name: 'ward', categories: ['north', 'south'] },
    ],
    classes: ['well', 'ill'],
  },
};

/** Patients are ill from an age on that depends on their ward. @param order of the columns */
export function patients(seed: number, rows: number, order = ['age', 'ward', 'outcome'], separator = ','): string {
  const random = seeded(seed);
  const lines = Array.from({ length: rows }, (_, row) => {
    const [age, ward] = [20 + Math.floor(random() * 60), random() < 0.5 ? 'north' : 'south'];
    const outcome = age > (ward === 'north' ? 40 : 60) ? 'ill' : 'well';
    const cells: Record<string, unknown> = { age, ward, outcome, secretname: `secret-patient-${row}` };
    return order.map((name) => cells[name]).join(separator);
  });
  return `${[order.join(separator), ...lines].join('\n')}\n`;
}
