import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { ModelUsers } from '../../../../src/api/index.ts';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { createLearner } from '../../../../src/ml/learning/index.ts';
import { openerOf } from '../../../../src/ml/user-protocol/index.ts';
import { generateIdentity, type Member, type TrainingModel } from '../../../../src/network/membership/index.ts';
import { Refusal, RequestError, type RequestHandler } from '../../../../src/network/overlay/index.ts';
import { loadFiles } from '../../../../src/validator/learn/data/load-files.ts';
import { startLearner } from '../../../../src/validator/learn/learner/start-learner.ts';
import { UserRequests } from '../../../../src/validator/users/user-requests.ts';
import { UserRows } from '../../../../src/validator/users/user-rows.ts';
import { rolesIn } from '../../network/overlay/handlers.ts';
import { charterOf, member, silent } from '../fixtures.ts';
import { modelFor, network, type Person, signal, type Watched, withoutNines } from './fixtures.ts';

interface Options {
  readonly size?: number;
  readonly spec?: object;
  /** Files of the volume claim `files`. */
  readonly claimed?: Readonly<Record<string, string | Uint8Array>>;
}

const AGE = 200;

async function trainedLearner(model: TrainingModel, mounts: string, ownData: string) {
  const loaded = await loadFiles(model, { mounts, ownData }, signal);
  const options = { createLearner, resume: async () => undefined, onUnusable: () => undefined, log: silent };
  const { learner } = await startLearner(model, { index: 0, of: 1 }, loaded, options, signal);
  await loaded.release?.();
  for (let age = 0; age < AGE; ) ({ age } = await learner.update());
  return learner;
}

/** The users' side of validators, with real learners and volumes. Requests are calls, so nobody waits for connections or the DHT. */
export async function directValidators(
  users: Partial<ModelUsers> | undefined,
  people: readonly Member[],
  { size = 2, spec = {}, claimed = {} }: Options = {},
) {
  const opened = new AsyncDisposableStack();
  const root = opened.adopt(await mkdtemp(path.join(tmpdir(), 'users-')), (made) => rm(made, { recursive: true }));
  await mkdir(path.join(root, 'claim/files'), { recursive: true });
  for (const [name, text] of Object.entries(claimed)) await writeFile(path.join(root, 'claim/files', name), text);
  const model = modelFor(users, spec);
  const handlers = new Map<string, RequestHandler>();
  const charter = { ...charterOf([]), models: [model] };
  let monotonic = 0;

  const start = async (index: number) => {
    const { key, peerId } = await generateIdentity();
    const folder = path.join(root, `${index}`);
    await writeFile(`${folder}.csv`, withoutNines(index, size));
    const learner = opened.adopt(await trainedLearner(model, root, `${folder}.csv`), (made) => made.close());
    const common = { opener: await openerOf(key, network), now: Date.now, log: silent };
    const openRows = () =>
      UserRows.open({ ...common, folder, disk: realDisk, network, self: peerId, maxBytes: 2 ** 20 });
    const rows = await openRows();
    const requests = new UserRequests({
      ...common,
      charter: () => charter,
      overlay: {
        roleOf: rolesIn(charter),
        handle: (_protocol, _limits, handler) => void handlers.set(peerId, handler),
      },
      rows,
      task: () => ({ model, learner, progress: { age: AGE }, withLearner: async (change) => change(learner) }),
      onAnswered: () => undefined,
      monotonic: () => monotonic,
    });
    return { member: member(index, { peerId }), rows, requests, openRows };
  };
  const birds = await Promise.all(Array.from({ length: size }, (_, index) => start(index)));

  async function admit(admitted: readonly Member[]): Promise<void> {
    charter.members = [...birds.map((bird) => bird.member), ...admitted];
    for (const { requests } of birds) await requests.sweep();
  }
  await admit(people);

  /** The overlay of a user, who comes a minute after the last one. What it asks is kept. */
  function enter({ peerId }: Person) {
    monotonic += 60_000;
    const sent: Uint8Array[] = [];
    const overlay: Watched = {
      peerId,
      charter,
      peers: () => [...handlers.keys()],
      dial: () => Promise.reject(new Error('all validators are connected')),
      subscribe: () => () => undefined,
      findProviders: async () => [...handlers.keys()],
      request(peer, protocol, bytes) {
        sent.push(bytes);
        return handlers.get(peer)!(Uint8Array.from(bytes), peerId, signal).catch((error: unknown) => {
          if (!(error instanceof Refusal)) throw error;
          throw new RequestError('refused', { peer, protocol, code: error.code }, error.message);
        });
      },
    };
    return { overlay, sent };
  }

  const userRows = () => birds.map(({ rows }) => rows.count(model.uid));
  return { model, birds, charter: admit, enter, userRows, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}
