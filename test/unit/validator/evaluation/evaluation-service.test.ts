import { Readable } from 'node:stream';
import { CID } from 'multiformats/cid';
import { expect, it, vi } from 'vitest';
import { unproxied } from '../../../../src/client/pod/exchange.ts';
import { fetchEvaluation } from '../../../../src/client/predict/fetch-evaluation.ts';
import { systemClock } from '../../../../src/lib/base/index.ts';
import type { TransportRequest } from '../../../../src/lib/kube/index.ts';
import { LearnerStoppedError } from '../../../../src/ml/learning/index.ts';
import { evaluationService } from '../../../../src/validator/evaluation/evaluation-service.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { trainingRunOf } from '../../../../src/validator/learn/run/training-run.ts';
import { digits } from '../flock.ts';

const cid = CID.parse(`bafyrei${'a'.repeat(51)}e`);
const heldBack = { cid: CID.parse(`bafyrei${'a'.repeat(51)}i`), age: 400, model: 'digits' };
const runOn = (data: string) => trainingRunOf(digits().spec, { columns: 64, scaling: { factor: 1 } }, data);

/** A client asks a validator of release 0.3.0, and then one whose state the test changes. */
function setUp(model = digits()) {
  const state = { now: 0, isCertified: true, hasHadVersion: false, run: runOn('first') };
  const analyze = vi.fn(async () => ({ rows: 9, metrics: {}, baseline: { metrics: {}, answer: 'a\u001b[2J' } }));
  const servers = { old: createServer(), new: createServer() };
  evaluationService({
    models: () => [model],
    tasks: { get: () => ({ run: state.run, learner: { analyze, snapshot: async () => ({ age: 7, tensors: [] }) } }) },
    stored: {
      served: () => (state.isCertified ? { cid, age: 200 } : undefined),
      list: () => [heldBack, { cid, age: 200, model: 'digits' }],
      hasHadVersion: () => state.hasHadVersion,
      read: async (wanted) => {
        const manifest = wanted.equals(cid) ? { age: 200, ...runOn('first') } : { age: 400, ...runOn('second') };
        return { manifest: { v: 2, ...manifest } as never, tensors: [] };
      },
    },
    clock: { ...systemClock, monotonic: () => state.now },
  }).routes(servers.new);
  const request = async (sent: TransportRequest) => {
    const { pod, path } = unproxied(sent.path)!;
    const { statusCode, rawPayload } = await servers[pod as keyof typeof servers].inject(path);
    return { status: statusCode, body: Readable.from([rawPayload]) };
  };
  const where = { transport: { request } as never, namespace: 'test', pods: Object.keys(servers) };
  return {
    http: servers.new,
    state,
    analyze,
    ask: (version?: string) => fetchEvaluation(where, 'digits', new AbortController().signal, version),
  };
}

it('evaluates the served version once, and its client gets printable names', async () => {
  const { state, analyze, ask } = setUp();
  await Promise.all([ask(), ask()]);
  state.now = 3_600_000;
  expect(await ask()).toMatchObject({
    value: { version: { cid: String(cid), age: 200 }, baseline: { answer: 'a [2J' } },
  });
  expect(analyze).toHaveBeenCalledOnce();
});

it('evaluates the weights in training at most every ten seconds, until a version is served', async () => {
  const { state, analyze, ask } = setUp();
  state.isCertified = false;
  for (state.now of [0, 9000, 11_000]) expect(await ask()).toMatchObject({ value: { version: { age: 7 } } });
  expect(analyze).toHaveBeenCalledTimes(2);
  state.isCertified = true;
  expect(await ask()).toMatchObject({ value: { version: { age: 200 } } });
});

it('gives no figures for a version of an earlier export', async () => {
  const { state, ask } = setUp();
  await ask();
  state.run = runOn('second');
  expect(await ask()).toMatchObject({ refusal: expect.stringMatching(/^503 .*earlier data/) });
});

it('evaluates a held-back version that is named by its number or its CID', async () => {
  const { state, analyze, ask, http } = setUp();
  state.run = runOn('second');
  for (const name of ['400', String(heldBack.cid)])
    expect(await ask(name)).toMatchObject({ value: { version: { cid: String(heldBack.cid), age: 400 } } });
  expect(analyze).toHaveBeenCalledOnce();
  expect(await ask('200')).toMatchObject({ refusal: expect.stringMatching(/^503 .*version 200 .*earlier data/) });
  const unknown = await http.inject('/v1/models/digits/evaluation?version=300');
  expect([unknown.statusCode, unknown.json().error]).toEqual([404, expect.stringContaining('are 400, 200.')]);
});

it('does not evaluate the weights in training in place of a lost version', async () => {
  const { state, ask } = setUp(digits({ serving: { version: 'best' } }));
  Object.assign(state, { isCertified: false, hasHadVersion: true });
  expect(await ask()).toMatchObject({ refusal: expect.stringMatching(/^503 .*served version is not here/) });
});

it('does not keep a failure', async () => {
  const { analyze, ask } = setUp();
  analyze.mockRejectedValueOnce(new LearnerStoppedError());
  expect(await ask()).toMatchObject({ refusal: expect.stringMatching(/^503/) });
  expect(await ask()).toHaveProperty('value');
});
