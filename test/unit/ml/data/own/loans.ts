import { seeded } from '../../../../../src/lib/base/index.ts';

export const LOAN_DATA = {
  partition: 'own',
  label: 'outcome',
  schema: {
    classes: ['late', 'repaid'],
    columns: [
      { name: 'income', offset: '3000', factor: '0.00125' },
      { name: 'debt', offset: '900', factor: '0.004' },
      { name: 'age', offset: '45', factor: '0.1' },
    ],
  },
};

export type Loan = Record<'income' | 'debt' | 'age', number> & { outcome: string | number };
/** The cells to replace in a row, or false to leave it out. */
export type Change = (loan: Loan, row: number) => Partial<Loan> | false;

export function loans(seed: number, rows: number, change: Change = () => ({})): string {
  const random = seeded(seed);
  const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const lines = Array.from({ length: rows }, (_, row) => {
    const [a, b, c] = [normal(), normal(), normal()];
    const outcome = a - 0.5 * b + 0.5 * c + 0.2 * normal() > 0 ? 'repaid' : 'late';
    const [income, debt, age] = [Math.round(3000 + 800 * a), Math.round(900 + 250 * b), Math.round(45 + 10 * c)];
    const loan = { income, debt, age, outcome };
    const changed = change(loan, row);
    return changed ? `${Object.values({ ...loan, ...changed })}\n` : '';
  });
  return `income,debt,age,outcome\n${lines.join('')}`;
}

export const inCents: Change = ({ income }) => ({ income: income * 100 });
