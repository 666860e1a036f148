import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { IMAGE_ENV, IMAGE_FLAGS } from '../process.ts';
import { type Row, row } from './figures.ts';

const SMALL = 32;
const COLUMNS = 64;
const CLASSES = 10;

/**
 * The memory that a model needs beyond that of a small model, as a multiple of the size of its weights.
 * @param units of both hidden layers
 */
export function memory(units: number): readonly Row[] {
  const weights = 4 * ((COLUMNS + 1) * units + (units + 1) * units + (units + 1) * CLASSES);
  const [base, peak] = [peakOf(SMALL), peakOf(units)];
  const detail = `${mb(weights)} of weights, ${mb(peak)}; small model: ${mb(base)}`;
  return [row('memory_times', (peak - base) / weights, 'times the weights', detail)];
}

const mb = (bytes: number): string => `${Math.round(bytes / 1e6)} MB`;

function peakOf(units: number): number {
  const script = join(import.meta.dirname, 'validator-memory.ts');
  const env = { ...process.env, ...IMAGE_ENV };
  return Number(execFileSync(process.execPath, [...IMAGE_FLAGS, script, String(units)], { encoding: 'utf8', env }));
}
