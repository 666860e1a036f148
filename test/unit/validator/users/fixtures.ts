import { readFileSync } from 'node:fs';
import { onTestFinished } from 'vitest';
import type { ModelUsers } from '../../../../src/api/index.ts';
import {
  type Share,
  USER_PROTOCOL,
  User,
  type UserInit,
  type UserQuestion,
  userQuestion,
} from '../../../../src/client/user/library.ts';
import { readTable } from '../../../../src/ml/data/index.ts';
import type { LentRows } from '../../../../src/ml/learning/index.ts';
import type { Member } from '../../../../src/network/membership/index.ts';
import type { Overlay } from '../../../../src/network/overlay/index.ts';
import { digits } from '../flock.ts';

export const network = 'test/default';
export const signal = new AbortController().signal;
const stored = readFileSync(new URL('../../../../data/digits.csv.gz', import.meta.url));
const table = await readTable(stored, 'digits', { format: 'csv', label: 'last', classes: 10 });
export const rowsWith = (wanted: (label: number) => boolean): number[] =>
  [...table.labels.keys()].filter((row) => wanted(table.labels[row]!));
export const row = (at: number): number[] => [...table.read(Int32Array.of(at))];
export const csv = (rows: readonly number[]): Uint8Array =>
  Buffer.from(rows.map((at) => [...row(at), table.labels[at]].join(',')).join('\n'));
export const nines = rowsWith((label) => label === 9);
/** A user's rows, and others of the same class to ask about. */
export const [mine, asked] = [nines.slice(0, 120), nines.slice(120)];

export type Person = { readonly key: Uint8Array; readonly peerId: string };

export type Watched = UserInit['overlay'];

export const person = ({ peerId }: Person, more: Partial<Member> = {}): Member => ({
  peerId,
  name: 'somebody',
  stakeKey: '',
  weight: 0,
  role: 'user',
  notAfter: 0,
  addresses: [],
  ...more,
});

export const ask = (overlay: Pick<Overlay, 'request'>, peer: string, question: UserQuestion) =>
  overlay.request(peer, USER_PROTOCOL, userQuestion.encode(question), { timeoutMs: 10_000, maxReplyBytes: 5_000_000 });

/** The table's rows at these places. */
export const partOf = (rows: readonly number[], change: (value: number) => number = (value) => value): LentRows => ({
  features: Float32Array.from(rows.flatMap(row), change),
  labels: Int32Array.from(rows, (at) => table.labels[at]!),
});

/** The rows of one of `size` validators, which has never seen a nine. */
export const withoutNines = (index: number, size: number): Uint8Array =>
  csv(rowsWith((label) => label !== 9).filter((_, at) => at % size === index));

export const modelFor = (users: Partial<ModelUsers> | undefined, spec: object) =>
  digits({
    data: { source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'own', ...(users && { users }) },
    versions: { everyAge: 100_000, minimumVoters: 1 },
    ...spec,
  });

/** A user with nines, who is closed when the test ends. */
export async function openUser(overlay: Watched, share: Share, more: Partial<UserInit> = {}): Promise<User> {
  const user = await User.open({
    overlay,
    network,
    model: 'digits',
    share,
    to: 1,
    data: csv(mine),
    file: 'mine.csv',
    ...more,
  });
  onTestFinished(() => user.close());
  return user;
}
