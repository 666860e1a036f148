import path from 'node:path';
import { Counter, type Registry } from 'prom-client';
import { gauge } from '../../lib/metrics/index.ts';
import { openerOf } from '../../ml/user-protocol/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { step, VOLUME_FIX } from '../context/start-error.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Service } from '../service.ts';
import { userRowsHooks } from './feed-user-rows.ts';
import { UserRequests } from './user-requests.ts';
import { UserRows } from './user-rows.ts';

const mib = 1024 * 1024;
/** User rows take at most 1 % of the volume, and at most this many bytes on disk and in memory. */
const MAX_BYTES = 64 * mib;

export const userMetrics = (registry: Registry) => ({
  userRows: gauge(registry, {
    name: 'murmuration_user_rows',
    formerly: 'murmuration_user_rows_count',
    help: 'Rows of users that this validator keeps and trains on.',
    labels: ['model'],
  }),
  userQuestions: new Counter({
    name: 'murmuration_user_questions_total',
    help: 'Requests of users, by kind (offer, data, model, weights, forget) and outcome: ok, or why they were refused.',
    labelNames: ['model', 'question', 'outcome'] as const,
    registers: [registry],
  }),
});

export interface Users extends Service {
  /** uids of the models that users may send to here. */
  readonly wanted: () => readonly string[];
}

export interface UsersComponents
  extends Pick<ValidatorContext, 'options' | 'world' | 'log' | 'state' | 'overlay' | 'charter' | 'metrics'> {
  readonly tasks: Tasks;
}

/** Answers users, and keeps the rows that they send. @throws StartError */
export async function buildUsers(components: UsersComponents): Promise<Users> {
  const { options, state, overlay, charter, world, log, tasks } = components;
  const { stateDir, network } = options;
  const folder = path.join(stateDir, 'users');
  const { opener, rows } = await step(`open the rows of users in ${folder}`, VOLUME_FIX, async () => {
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
  const metrics = userMetrics(components.metrics.registry);
  const requests = new UserRequests({
    overlay,
    charter,
    opener,
    rows,
    task: (uid) => tasks.get(uid),
    onAnswered: (model, question, outcome) => metrics.userQuestions.inc({ model, question, outcome }),
    now: world.now,
    monotonic: world.monotonic,
    log: log.child({ room: 'users' }),
  });
  return {
    learnerHooks: userRowsHooks({ rows, log }),
    wanted: () => requests.wanted(),
    loops: [{ what: 'delete expired rows of users', everyMs: 1_000, run: () => requests.sweep() }],
    refreshMetrics() {
      metrics.userRows.reset();
      for (const { model } of tasks.list())
        if (model.spec.data.users !== undefined) metrics.userRows.set({ model: model.name }, rows.count(model.uid));
    },
    modelStatus: ({ uid }) => (tasks.get(uid) ? { userRows: rows.count(uid) } : {}),
  };
}
