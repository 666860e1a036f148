/** Tells the reader of a message in the cluster how to see what it hides. Pure. */
import { hasOwnProbe } from '../../../api/index.ts';
import { HIDDEN } from '../../../ml/data/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';

/** Below the limit of a report. */
const MAX_LENGTH = 500;

/** The command that reads `data.source` on the machine of its owner. */
export const SHARED_DATA_COMMAND = 'murmur data FILE';

/** The command that reads a validator's own file on the machine of its owner. */
export const ownDataCommand = ({ name, spec }: Pick<TrainingModel, 'name' | 'spec'>): string =>
  hasOwnProbe(spec.data) ? `murmur own-data ${name} FILE` : 'murmur data SHARED --own FILE';

export const seeHidden = (command: string): string => `To see what is hidden, run ${command} on your copy.`;

/** The message, cut so that the advice fits into a report. */
export function withCommand(message: string, command: string): string {
  if (!message.includes(HIDDEN)) return message.slice(0, MAX_LENGTH);
  const advice = seeHidden(command);
  return `${message.slice(0, MAX_LENGTH - advice.length - 1)} ${advice}`;
}
