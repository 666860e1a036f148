import { expect, it, vi } from 'vitest';
import { silent } from '../../../../src/lib/base/index.ts';
import { Secret } from '../../../../src/lib/kube/index.ts';
import { type Call, ChainError, toHex } from '../../../../src/market/chain/index.ts';
import { ChainFollower } from '../../../../src/operator/chain/follower.ts';
import { hastyClock } from '../../market/chain/proxy.ts';
import { aView } from '../../market/chain/views.ts';
import { a, aSpec } from './worlds.ts';

it('takes no offer for storage from a failed probe until one passes, but answers challenges', async () => {
  const stop = new AbortController();
  const rounds: unknown[] = [];
  const send = async (calls: readonly Call[]) => {
    rounds.push([follower.state.unsupported?.reason, calls.map((call) => call.do)]);
    if (rounds.length === 3) stop.abort();
    return [];
  };
  const chain = {
    probe: vi
      .fn()
      .mockRejectedValueOnce(new ChainError('Unsupported', 'finality is too slow'))
      .mockRejectedValueOnce(new ChainError('RateLimited', 'too many requests')),
    view: async () => aView(),
    balances: async () => ({ gas: 1n, token: 1n }),
    sender: () => ({ address: a.key, pending: 0, send }),
  };
  const secret = { metadata: {}, data: { 'account.key': btoa(toHex(a.secret)) } };
  const follower: ChainFollower = new ChainFollower({
    client: { find: async (kind: unknown) => (kind === Secret ? secret : undefined), create: vi.fn() } as never,
    events: { record: vi.fn() } as never,
    clock: hastyClock,
    log: silent,
    connect: async () => chain as never,
    network: { metadata: { name: 'flock', uid: '1' } } as never,
    spec: aSpec({ rpc: 'http://127.0.0.1', rpcSecretRef: undefined }).chain!,
    duties: {
      keys: async () => [],
      jobs: async () => [],
      ours: () => new Set([a.key]),
      calls: async () => [{ do: 'hold', job: 2, key: a.key }, { do: 'answer', job: 1, key: a.key } as Call],
    },
    known: undefined,
    onChange: (_, { problem, sendProblem }) => (problem ?? sendProblem) && stop.abort(),
    signal: stop.signal,
  });
  await follower.run();
  expect(follower.state.problem ?? follower.state.sendProblem).toBeUndefined();
  expect(rounds).toEqual([
    ['ChainUnsupported', ['answer']],
    ['ChainUnsupported', ['answer']],
    [undefined, ['answer', 'hold']],
  ]);
});
