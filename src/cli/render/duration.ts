/** Formats durations, which are in milliseconds. Pure. */
import { durationText } from '../../base/index.ts';
import { unknown } from './numbers.ts';

/** Formats a duration as in statuses; `-` if unknown. */
export const duration = (milliseconds: number | undefined): string =>
  milliseconds === undefined || !Number.isFinite(milliseconds) ? unknown : durationText(milliseconds);
