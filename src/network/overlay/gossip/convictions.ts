import { z } from 'zod';
import { ACCUSATION_REASONS } from '../../../api/index.ts';
import { count, peerIdText, stakeKeyText, uidText } from '../../membership/index.ts';

/** A stake key that the sender has found guilty by checking an accusation itself. */
export interface ConvictionReport {
  /** Of the accusation: 32 hex digits. */
  readonly id: string;
  readonly reason: (typeof ACCUSATION_REASONS)[number];
  readonly peerId: string;
  readonly stakeKey: string;
  /** uid of the model. */
  readonly model: string;
  /** Size of the accusation; 0 if the sender cannot send it. */
  readonly bytes: number;
}

/** Maximum number of convictions in a report. More take turns. */
export const MAX_REPORTED_CONVICTIONS = 4;

const conviction = z.object({
  id: z.string().regex(/^[0-9a-f]{32}$/),
  reason: z.string().max(64),
  peerId: peerIdText,
  stakeKey: stakeKeyText,
  model: uidText,
  bytes: count,
});

const isKnown = (one: z.output<typeof conviction>): one is ConvictionReport =>
  ACCUSATION_REASONS.some((reason) => reason === one.reason);

/** Reasons of later releases are left out. */
export const convictionsSchema = z
  .array(conviction)
  .max(MAX_REPORTED_CONVICTIONS)
  .transform((all) => all.filter(isKnown));
