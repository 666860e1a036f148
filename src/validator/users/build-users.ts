/** The validator's side of users: answers them, and keeps the rows that they send. */
import path from 'node:path';
import { type Opener, openerOf } from '../../user/index.ts';
import type { ModelTasks } from '../learn/model-tasks.ts';
import type { ValidatorContext } from '../start/context.ts';
import { step } from '../start/start-error.ts';
import { UserRequests } from './user-requests.ts';
import { UserRows } from './user-rows.ts';

export { UserRequests, type UserRequestsOptions } from './user-requests.ts';
export { UserRows } from './user-rows.ts';

const mib = 1024 * 1024;
/** User rows take at most 1 % of the volume, and at most this many bytes on disk and in memory. */
const MAX_BYTES = 64 * mib;

/** The rows that users have sent, and the key that opens them. */
export interface OpenedRows {
  readonly opener: Opener;
  readonly rows: UserRows;
}

/** Reads the rows that users sent before a restart. @throws StartError */
export async function openUserRows({ options, state, overlay, world, log }: ValidatorContext): Promise<OpenedRows> {
  const { stateDir, network } = options;
  const folder = path.join(stateDir, 'users');
  const fix = 'check that the volume is mounted there and can be written';
  return step(`open the rows of users in ${folder}`, fix, async () => {
    const opener = await openerOf(state.identity, network);
    const { disk, now } = world;
    const rows = await UserRows.open({
      folder,
      disk,
      opener,
      network,
      self: overlay.peerId,
      get maxBytes() {
        return Math.min(MAX_BYTES, Math.floor(state.volume.capacity / 100));
      },
      now,
      log,
    });
    return { opener, rows };
  });
}

/** Starts handling user requests. */
export function answerUsers(
  { overlay, metrics, world, log }: ValidatorContext,
  { opener, rows }: OpenedRows,
  tasks: Pick<ModelTasks, 'get'>,
): UserRequests {
  return new UserRequests({
    overlay,
    opener,
    rows,
    task: (uid) => tasks.get(uid),
    onAnswered: (model, question, outcome) => metrics.userQuestions.inc({ model, question, outcome }),
    now: world.now,
    monotonic: world.monotonic,
    log: log.child({ room: 'users' }),
  });
}
