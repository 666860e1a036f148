import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { run } from '../../../src/cli/run.ts';
import { FakeApi } from './fake-api.ts';
import { fakeIo } from './fake-io.ts';
import { convergedModel } from './fleet/objects.ts';

/** Runs a command for a user who may only list our kinds. @param seconds the age of the heartbeat */
async function murmur(words: readonly string[], seconds: number) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'cli-away-'));
  const model = convergedModel();
  const heartbeat = { time: new Date(Date.now() - 1000 * seconds).toISOString(), intervalSeconds: 15 };
  const list = (plural: string, items: readonly object[] = []) => ({
    [`GET /apis/murmuration.dev/v1alpha1/namespaces/default/${plural}`]: () => ({ items }),
  });
  await using api = await FakeApi.start({
    ...{ ...list('validatorfleets'), ...list('validatornodes'), ...list('modelshards'), ...list('networks') },
    ...list('models', [{ ...model, status: { ...model.status, heartbeat } }]),
  });
  const io = fakeIo({ folder: folder.path, env: { HOME: folder.path }, now: Date.now });
  const code = await run([...words, '--kubeconfig', await api.kubeconfig(folder.path)], io);
  return { code, out: io.written.out(), err: io.written.err() };
}

it('ends `status` with 0 while the operator is at work', async () => {
  expect(await murmur(['status'], 20)).toMatchObject({ code: 0, err: '' });
});

it('ends `status` with 1 without the operator, after the last state as JSON', async () => {
  const { code, out, err } = await murmur(['status', '-o', 'json'], 7200);
  expect(code).toBe(1);
  expect(JSON.parse(out)).toMatchObject({ verdict: 'troubled', problems: [{ reason: 'OperatorAway' }] });
  expect(err).toContain('The operator is away, so this is the state of 2 h ago.');
});
