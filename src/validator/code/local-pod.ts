/** A validator's side of the protocol on loopback, for code that a command runs on this machine. */
import { createHash, randomBytes } from 'node:crypto';
import { systemClock } from '../../lib/base/index.ts';
import type { Room, Trained } from './code-room.ts';
import { type Caller, createCodeServer } from './server.ts';
import { TrainingPod } from './training-pod.ts';

/** What the code needs to connect. */
export interface LocalAccess {
  readonly url: string;
  readonly token: string;
}

export interface LocalPod extends LocalAccess {
  readonly pod: TrainingPod;
  close(): Promise<void>;
}

export async function openLocalPod(more: Pick<Caller, 'kept' | 'knownTensors'> = {}): Promise<LocalPod> {
  const token = randomBytes(32).toString('hex');
  const digest = createHash('sha256').update(token).digest('hex');
  const pod = new TrainingPod(systemClock);
  const http = createCodeServer({
    callerOf: (given) => (given === digest ? { pod, upload: undefined, isFinished: false, ...more } : undefined),
    uploads: () => Promise.reject(new Error('There are no uploads.')),
  });
  const url = await http.listen({ host: '127.0.0.1', port: 0 });
  return {
    ...{ pod, url, token },
    async close() {
      pod.close();
      await http.close();
    },
  };
}

const UNLIMITED = { memoryLimit: Number.POSITIVE_INFINITY, volumeSize: Number.POSITIVE_INFINITY };

/** Only the limits of the protocol count. */
export const roomOfMachine = (spec: Trained['spec']): Room => ({
  now: (validators) => ({ spec, validators, others: [], ...UNLIMITED }),
  take: () => undefined,
});
