import type { LearnableModelSpec } from '../spec.ts';
export function headSettings(spec: LearnableModelSpec, _rows: number) {
  return { spec: { ...spec, architecture: { preset: 'logistic' as const } }, scale: 1 / 8, notes: [] as string[] };
}
