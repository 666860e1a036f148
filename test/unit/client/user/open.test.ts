import { tmpdir } from 'node:os';
import { pino } from 'pino';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import {
  decodeRows,
  type Opener,
  openerOf,
  User,
  type UserInit,
  userQuestion,
} from '../../../../src/client/user/library.ts';
import { DEFAULT_DATA_LIMITS } from '../../../../src/ml/data/files/limits.ts';
import { type Dataset, readTable, type TableSchema } from '../../../../src/ml/data/index.ts';
import { prepareData } from '../../../../src/ml/data/tables.ts';
import { type Learner, type LearnerInit, TrainingDivergedError } from '../../../../src/ml/learning/index.ts';
import { type CharterModel, generateIdentity } from '../../../../src/network/membership/index.ts';
import { Refusal, RequestError } from '../../../../src/network/overlay/index.ts';
import { UserRequests, type UserRequestsOptions } from '../../../../src/validator/users/user-requests.ts';
import { png, zip } from '../../ml/data/data-files.ts';
import { rolesIn } from '../../network/overlay/handlers.ts';

const network = 'test/default';
const signal = new AbortController().signal;
const spec = ModelSpec.parse({
  data: { source: { configMap: { name: 'pets', key: 'pets.csv' } }, classes: 3, users: {} },
});
const model = { name: 'pets', uid: 'uid-1', probeSeed: 1, spec } as CharterModel;

/** The model's table, and rows of a user who wrote the columns in another order and knows few of the names. */
const pets = [
  'seen,colour,weight,label',
  '1700000001,red,4,dog',
  '1700000002,blue,5,cat',
  '1700000003,green,6,emu',
  '1700000004,blue,7,dog',
].join('\n');
const mine = 'label,weight,seen,colour\nemu,6,1700000003,green\ndog,7,1700000004,blue\n';
const numbers = 'a,label\n1,0\n2,1\n3,2\n';

type Way = 'today' | 'older' | 'away' | 'wide' | TableSchema;

let keys: readonly { readonly peerId: string; readonly opener: Opener }[];
beforeAll(async () => {
  const made = await Promise.all(
    Array.from({ length: 3 }, async () => {
      const { key, peerId } = await generateIdentity();
      return { peerId, opener: await openerOf(key, network) };
    }),
  );
  // Validators that are equally good are asked in this order.
  keys = made.toSorted((a, b) => (a.peerId < b.peerId ? -1 : 1));
});
const opened: User[] = [];
afterEach(() => Promise.all(opened.splice(0).map((user) => user.close())));

const read = (file: string | Uint8Array): Promise<Dataset> =>
  readTable(Buffer.from(file as Uint8Array), 'pets', { format: 'auto', classes: 3 });
const rowsOf = ({ rows, labels, read: of }: Dataset, from = 0) => ({
  features: [...of(Int32Array.from({ length: rows - from }, (_, i) => i + from))],
  labels: [...labels.slice(from)],
});

/** Validators with a table, each as it is said, and a user who can ask them. */
async function stage(file: string | Uint8Array, ways: readonly Way[] = ['today']) {
  const table = await read(file);
  const taken: ReturnType<typeof rowsOf>[] = [];
  const asked: string[] = [];
  const members = keys.slice(0, ways.length).map(({ peerId }, i) => ({
    peerId,
    name: `flock-${i}`,
    role: 'validator',
    notAfter: 0,
    addresses: [],
  }));
  const charter = { models: [model], members: [...members, { peerId: 'me', name: 'me', role: 'user', notAfter: 0 }] };
  const handlers = new Map<string, (bytes: Uint8Array, from: string) => Promise<Uint8Array>>();
  ways.forEach((way, i) => {
    const { peerId, opener } = keys[i]!;
    const schema = typeof way === 'object' ? way : table.schema;
    const columns = table.columns + (way === 'wide' ? 1 : 0);
    const input = { columns, scaling: { factor: 1 }, ...(schema === undefined ? {} : { schema }) };
    const learner = { input, frame: async () => new Uint8Array(1), blend: async () => ({ accepted: true, age: 1 }) };
    new UserRequests({
      charter: () => charter,
      overlay: {
        roleOf: rolesIn(charter as never),
        handle: (_: string, __: object, f: never) => handlers.set(peerId, f),
      },
      opener,
      rows: {
        capacity: () => 10,
        count: () => 0,
        take: async ({ sealed, user, columns }: Parameters<UserRequestsOptions['rows']['take']>[0]) => {
          const box = { network, model: model.uid, validator: peerId, user };
          const { features, labels } = decodeRows(await opener.open(sealed, box), { columns, classes: 3 });
          taken.push({ features: [...features], labels: [...labels] });
          return { v: 1, rows: labels.length, until: 1 };
        },
      },
      task: () => ({
        learner: { ...learner, maxMessageBytes: 100 },
        progress: { age: 1 },
        reloadUserRows: async () => {},
      }),
      onAnswered: () => undefined,
      now: Date.now,
      monotonic: () => performance.now(),
      log: pino({ level: 'silent' }),
    } as unknown as UserRequestsOptions);
  });
  const overlay = {
    peerId: 'me',
    charter,
    peers: () => members.map(({ peerId }) => peerId),
    subscribe: () => () => undefined,
    findProviders: async () => members.map(({ peerId }) => peerId),
    request: async (peer: string, protocol: string, bytes: Uint8Array) => {
      const { k } = userQuestion.decode(bytes);
      asked.push(k);
      const way = ways[members.findIndex(({ peerId }) => peerId === peer)];
      try {
        if (k === 'schema' && way === 'older') throw new Refusal('malformed', 'k: Invalid input');
        if (k === 'schema' && way === 'away') throw new Refusal('busy', 'too many requests');
        return await handlers.get(peer)!(bytes, 'me');
      } catch (error) {
        if (!(error instanceof Refusal)) throw error;
        throw new RequestError('refused', { peer, protocol, code: error.code }, error.message);
      }
    },
  } as unknown as UserInit['overlay'];
  const open = async (data: string | Uint8Array, more: Partial<UserInit> = {}): Promise<User> => {
    const init = { overlay, network, model: 'pets', share: 'data', to: 1, file: 'mine.csv', ...more } as const;
    const user = await User.open({ ...init, data: Buffer.from(data as Uint8Array), patienceMilliseconds: 0 });
    opened.push(user);
    return user;
  };
  return { table, taken, asked, open };
}

describe("a user's table with names", () => {
  it('is sent as validators encode theirs, whatever the order of its columns', async () => {
    const { table, taken, open } = await stage(pets);
    const { sent } = await (await open(mine)).round(signal);
    expect(sent).toMatchObject([{ data: { rows: 2 } }]);
    expect(taken).toEqual([rowsOf(table, 2)]);
  });

  it('has its numbers matched by name too', async () => {
    const { taken, open } = await stage('a,b,label\n1,20,0\n2,30,1\n3,40,2\n');
    await (await open('b,a,label\n50,4,2\n')).round(signal);
    expect(taken).toEqual([{ features: [4, 50], labels: [2] }]);
  });

  it('is trained on as it is sent', async () => {
    const { table, open } = await stage(pets);
    let given: LearnerInit | undefined;
    const learner = {
      ready: async () => undefined,
      adopt: async () => undefined,
      update: async () => ({ age: 1, loss: 1 }),
      frame: async () => new Uint8Array(1),
      close: async () => undefined,
    } as unknown as Learner;
    const createLearner = (init: LearnerInit) => {
      given = init;
      return learner;
    };
    await (await open(mine, { share: 'model', createLearner })).round(signal);
    const { shared } = await prepareData(given!, { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() });
    expect(rowsOf(shared)).toEqual(rowsOf(table, 2));
  });

  it('is named in a UserError if training on it diverges', async () => {
    const { open } = await stage(pets);
    const learner = {
      ready: async () => undefined,
      adopt: async () => undefined,
      update: () => Promise.reject(new TrainingDivergedError('diverged')),
      close: async () => undefined,
    } as unknown as Learner;
    const user = await open(mine, { share: 'model', createLearner: () => learner });
    await expect(user.round(signal)).rejects.toMatchObject({
      name: 'UserError',
      reason: 'data',
      message: expect.stringContaining('Training of model pets on mine.csv diverged'),
    });
  });

  it.each([
    ['a column that is missing', 'label,weight,seen\ndog,7,1700000004\n', 'no column "colour" in mine.csv'],
    ['a column that is unknown', 'label,weight,seen,colour,age\ndog,7,1700000004,red,3\n', 'column "age" in mine.csv'],
    ['a class that is unknown', 'label,weight,seen,colour\ncow,7,1700000004,red\n', 'has class "cow"'],
    ['a category that is unknown', 'label,weight,seen,colour\ndog,7,1700000004,pink\n', '"pink"'],
    ['no label', 'weight,seen,colour\n7,1700000004,red\n', 'no column "label"'],
  ])('is refused with %s, which is named', async (_, text, message) => {
    const { taken, open } = await stage(pets);
    const sending = open(text).then((user) => user.round(signal));
    await expect(sending).rejects.toMatchObject({ name: 'DataError', message: expect.stringContaining(message) });
    expect(taken).toEqual([]);
  });

  it('can be images of a few classes only', async () => {
    const of = (folders: readonly string[]) =>
      zip(Object.fromEntries(folders.map((name, i) => [`${name}/a.png`, png(1, 2, [i, 7])])));
    const { taken, open } = await stage(of(['cat', 'dog', 'emu']));
    await (await open(of(['dog', 'emu']), { file: 'mine.zip' })).round(signal);
    expect(taken).toEqual([{ features: [0, 7, 1, 7], labels: [1, 2] }]);
  });

  it('has its labels where the model has them, or where one says, where it has no header', async () => {
    const { taken, open } = await stage('label,a,b\n0,1,20\n1,2,30\n2,3,40\n');
    await (await open('2,4,50\n1,5,60\n')).round(signal);
    await (await open('4,50,2\n5,60,1\n', { label: 'last' })).round(signal);
    expect(taken).toEqual([
      { features: [4, 50, 5, 60], labels: [2, 1] },
      { features: [4, 50, 5, 60], labels: [2, 1] },
    ]);
  });
});

describe('what the columns of a model mean', () => {
  it('is what most validators say', async () => {
    const { schema } = await read(pets);
    const turned = { ...schema!, classes: schema!.classes!.toReversed() };
    const { table, taken, open } = await stage(pets, [turned, 'today', 'today']);
    await (await open(mine, { to: 3 })).round(signal);
    expect(taken).toEqual([rowsOf(table, 2), rowsOf(table, 2), rowsOf(table, 2)]);
  });

  it('cannot write to a terminal as it likes', async () => {
    const { schema } = await read(numbers);
    const { open } = await stage(numbers, [{ ...schema!, columns: [{ name: '\u001b[2Ja', kind: 'number' }] }]);
    const sending = (await open('a,label\n4,2\n')).round(signal);
    await expect(sending).rejects.toThrow('There is no column " [2Ja" in mine.csv');
  });

  it('is not taken from a validator whose rows have another length', async () => {
    const { schema } = await read(pets);
    const short = { ...schema!, columns: schema!.columns.slice(1) };
    const { open } = await stage(pets, [short]);
    await expect(open(mine)).rejects.toThrow(
      /Could not fetch the model's schema.* flock-0: it describes 4 features, and takes 5/,
    );
  });

  it('is not affected by one validator that takes other rows', async () => {
    const { taken, open } = await stage(numbers, ['wide', 'today', 'today']);
    const { sent } = await (await open('a,label\n4,0\n', { to: 3 })).round(signal);
    expect(sent.map(({ validator }) => validator)).toEqual(['flock-1', 'flock-2']);
    expect(taken).toHaveLength(2);
    const { open: openAtOthers } = await stage(numbers, ['wide', 'wide', 'today']);
    const refused = (await openAtOthers('a,label\n4,0\n')).round(signal);
    await expect(refused).rejects.toThrow('mine.csv has 1 feature columns, model pets takes 2.');
  });

  it('is asked for once', async () => {
    const { asked, open } = await stage(numbers, ['today']);
    const user = await open('a,label\n4,0\n');
    await user.round(signal);
    await user.round(signal);
    expect(asked.filter((k) => k === 'schema')).toHaveLength(1);
  });

  it('is not guessed where validators know the question and do not answer', async () => {
    const { open } = await stage(numbers, ['away']);
    const waiting = (await open('a,label\n4,0\n')).round(signal);
    await expect(waiting).rejects.toMatchObject({ reason: 'no-validator', message: expect.stringMatching(/too many/) });
  });
});

it('a table is read by position where the names of the model are too long for an answer', async () => {
  const { schema } = await read(numbers);
  const { taken, open } = await stage(numbers, [{ ...schema!, label: 'x'.repeat(100_000) }]);
  await (await open('b,label\n4,2\n')).round(signal);
  expect(taken).toEqual([{ features: [4], labels: [2] }]);
});

describe("a user's table, where validators are older and do not say what theirs means,", () => {
  it('is sent by position', async () => {
    const { taken, open } = await stage('a,b,label\n1,20,0\n2,30,1\n3,40,2\n', ['older']);
    await (await open('b,a,label\n50,4,2\n')).round(signal);
    expect(taken).toEqual([{ features: [50, 4], labels: [2] }]);
  });

  it.each([
    ['names of classes', 'a,label\n1,dog\n2,cat\n'],
    ['labels from 1 on', 'a,label\n1,1\n2,2\n3,3\n'],
    ['categories', 'a,label\nred,0\nblue,1\n'],
    ['timestamps', 'a,label\n1700000001,0\n1700000002,1\n'],
  ])('is refused with %s, which could mean something else to them', async (_, text) => {
    const { open } = await stage(numbers, ['older']);
    await expect(open(text)).rejects.toThrow(/mine\.csv has classes or columns.*labels as 0 to 2/);
  });
});
