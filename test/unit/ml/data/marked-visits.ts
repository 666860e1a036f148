/** A made-up table in which one patient with many visits has values that nobody else has. */
import { seeded } from '../../../../src/lib/base/index.ts';
import type { Row } from '../learning/columns/tables.ts';

export const MARKERS = {
  ward: 'zzward',
  address: 'zzstreet',
  sku: 'zzcode',
  remark: 'zzword',
  pulse: 987_654_321,
  dose: 4321.5,
  cost: 76_543_210,
  diagnosis: 'zzillness',
} as const;

export function markedVisits(patients = 400): readonly Row[] {
  const random = seeded(1);
  return Array.from({ length: 3 * patients + 30 }, (_, row): Row => {
    const patient = Math.max(0, Math.floor((row - 27) / 3));
    const isIll = random() < 0.4;
    const usual = {
      patient,
      ward: random() < 0.5 ? 'east' : 'west',
      address: `street ${patient % 200}`,
      sku: `P${random() < 0.5 ? Math.floor(random() * 5) : patient}`,
      remark: isIll ? 'coughs a lot' : 'seems well',
      pulse: random() < 0.05 ? '' : Math.round(10 * (60 + 20 * random() + 25 * Number(isIll))) / 10,
      dose: '',
      cost: Math.round(100 + 900 * random()),
      seen: new Date(Date.UTC(2024, 0, 1 + Math.floor(random() * 300))).toISOString().slice(0, 10),
      diagnosis: isIll ? 'flu' : 'none found',
    };
    return patient === 0 ? { ...usual, ...MARKERS } : usual;
  });
}

/** The markers that a value has. A number counts if it is within 2 % of one, and a text of digits is a number. */
export function markersIn(value: unknown): readonly (string | number)[] {
  const text = JSON.stringify(value);
  const numbers = (text.match(/\d+(\.\d+)?(e[+-]?\d+)?/g) ?? []).map(Number);
  return Object.values(MARKERS).filter((marker) =>
    typeof marker === 'string' ? text.includes(marker) : numbers.some((one) => Math.abs(one / marker - 1) < 0.02),
  );
}
