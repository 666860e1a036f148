/** Whether the deletion of an object has to wait. Pure. */
import { ANNOTATIONS, VERDICTS_FINALIZER } from '../../api/index.ts';
import type { Model, Network } from '../kinds.ts';

/** The annotation names the uid, so that a copy of the manifest does not skip the wait of another object. */
export const isWaitSkipped = ({ metadata }: Model | Network): boolean =>
  metadata.uid !== undefined && metadata.annotations?.[ANNOTATIONS.skipWait] === metadata.uid;

export const awaitsVerdicts = ({ metadata }: Model): boolean =>
  metadata.finalizers?.includes(VERDICTS_FINALIZER) === true;
