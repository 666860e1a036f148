/** What a volume is kept for after its ValidatorNode is gone. An annotation of the claim records that. See ADR 155. */
import { z } from 'zod';
import { ANNOTATIONS, LABELS } from '../../api/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import type { PersistentVolumeClaim } from '../../lib/kube/index.ts';

const ofModel = { model: z.string(), uid: z.string() };

const lastCopy = z.discriminatedUnion('of', [
  /** Versions and uploads, which other validators can fetch. */
  z.object({ of: z.literal('versions'), ...ofModel }),
  /** An own file, or the outputs and local tensors of code. They never leave their validator. */
  z.object({ of: z.literal('files'), ...ofModel }),
  /** The keys of a seat, and the agreement that was in force. */
  z.object({ of: z.literal('seat'), agreement: z.string().optional() }),
  /** A stake key with a deposit, and the history of its votes. */
  z.object({ of: z.literal('deposit') }),
]);
export type LastCopy = z.output<typeof lastCopy>;

const markSchema = z.object({
  copies: z.array(lastCopy).readonly(),
  /** `storage.retain` was Retain, so the volume stays when nothing needs it any more. */
  retain: z.boolean(),
});
export type Mark = z.output<typeof markSchema>;

/** A mark that cannot be read counts as none. A volume without a mark and without a ValidatorNode is never deleted. */
export function markOf(volume: PersistentVolumeClaim | undefined): Mark | undefined {
  const text = volume?.metadata.annotations?.[ANNOTATIONS.keptFor];
  return text === undefined ? undefined : jsonIfValid(text, markSchema);
}

/** Whether the volume is kept for this of the Model with this uid. */
export const keeps = (volume: PersistentVolumeClaim, what: 'versions' | 'files', uid: string): boolean =>
  markOf(volume)?.copies.some((copy) => copy.of === what && copy.uid === uid) === true;

/** Name of the ValidatorNode that had the volume, and that gets it again. */
export const keeperOf = ({ metadata }: PersistentVolumeClaim): string => metadata.labels?.[LABELS.node] ?? '';

/** The command that gives a kept volume up, with its keys. */
export const discardCommand = (volume: PersistentVolumeClaim): string =>
  `kubectl delete pvc,secret -l ${LABELS.node}=${keeperOf(volume)} -n ${volume.metadata.namespace}`;
