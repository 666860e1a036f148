import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run } from '../../../../src/cli/run.ts';
import { FakeApi, type Replies } from '../fake-api.ts';
import { fakeIo } from '../fake-io.ts';
import { readyNode } from '../fleet/objects.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'cli-logs-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const pods = '/api/v1/namespaces/default/pods';
const entry = (second: string, msg: string): string =>
  `2026-11-21T12:00:${second}Z ${JSON.stringify({ level: 'info', time: `2026-11-21T12:00:${second}Z`, msg })}\n`;

const labelled = (name: string, fleet: string) => {
  const node = readyNode(name);
  return { ...node, metadata: { ...node.metadata, labels: { 'murmuration.dev/fleet': fleet } } };
};

const usual: Replies = {
  'GET /apis/murmuration.dev/v1alpha1/namespaces/default/validatornodes': {
    items: [labelled('flock-0', 'flock'), labelled('flock-1', 'flock'), labelled('lone', 'other')],
  },
  [`GET ${pods}/flock-0/log`]: entry('01', 'first') + entry('03.5', 'third'),
  [`GET ${pods}/flock-1/log`]: entry('02', 'second') + entry('03.25', 'between'),
  [`GET ${pods}/lone/log`]: 400,
};

async function logs(words: readonly string[], replies = usual, io = fakeIo({ folder, env: { HOME: folder } })) {
  await using api = await FakeApi.start(replies);
  const code = await run(['logs', ...words, '--kubeconfig', await api.kubeconfig(folder)], io);
  return { code, out: io.written.out(), err: io.written.err(), asked: api.asked.map(({ path }) => path) };
}

describe('murmur logs', () => {
  it('takes a Model without code for the validators that work for it', async () => {
    const only = { validatorSelector: { 'murmuration.dev/fleet': 'flock' } };
    const items = [
      { metadata: { name: 'heart' }, spec: { network: 'default', data: {}, learning: only, serving: only } },
    ];
    const replies = { ...usual, 'GET /apis/murmuration.dev/v1alpha1/namespaces/default/models': { items } };
    expect(await logs(['heart'], replies)).toMatchObject({ code: 0, err: '', out: (await logs(['flock'])).out });
  });

  it('merges the logs of a fleet by time, with names', async () => {
    const { code, out, asked } = await logs(['flock']);
    expect(code).toBe(0);
    expect(out.trimEnd().split('\n')).toEqual([
      'flock-0  2026-11-21 12:00:01  info   first',
      'flock-1  2026-11-21 12:00:02  info   second',
      'flock-1  2026-11-21 12:00:03  info   between',
      'flock-0  2026-11-21 12:00:03  info   third',
    ]);
    expect(asked).toContain(`${pods}/flock-0/log?container=validator&timestamps=true&tailLines=100`);
  });

  it('gives the original lines with --raw', async () => {
    const { out } = await logs(['flock-0', '--raw', '-c', 'signer', '--since', '15m']);
    expect(JSON.parse(out.split('\n')[0] ?? '')).toMatchObject({ msg: 'first' });
  });

  it('asks for the container and the lines that the flags name', async () => {
    const { asked } = await logs(['flock-0', '-c', 'signer', '--since', '15m']);
    expect(asked).toContain(`${pods}/flock-0/log?container=signer&timestamps=true&sinceSeconds=900`);
  });

  it('names the validators whose log cannot be read, and continues', async () => {
    const { code, out, err } = await logs([]);
    expect(code).toBe(0);
    expect(out).toContain('flock-0  ');
    expect(err).toBe('lone: 400 refused with 400\n');
    expect(await logs(['lone'])).toMatchObject({ code: 1, out: '' });
  });

  it('names what there is if a name is wrong', async () => {
    const { code, err } = await logs(['flick-0']);
    expect(code).toBe(2);
    expect(err).toContain('no validator or fleet "flick-0".\nFix: Choose one of: flock-0, flock-1, lone.');
  });

  it('follows a log over a restart of the pod, without repeating or losing lines', async () => {
    const io = fakeIo({ folder, env: { HOME: folder } });
    const parts = [
      entry('01', 'one') + entry('01', 'two'),
      // The API server compares whole seconds, so it repeats both.
      entry('01', 'one') + entry('01', 'two') + entry('01', 'three'),
      404,
      entry('01', 'three') + entry('02', 'four'),
    ];
    const replies = {
      ...usual,
      [`GET ${pods}/lone/log`]: () => {
        const next = parts.shift();
        if (next === undefined) io.stop.abort();
        return next ?? 404;
      },
    };
    const { out } = await logs(['lone', '-f'], replies, io);
    expect(out.match(/\w+$/gm)).toEqual(['one', 'two', 'three', 'four']);
  });
});

describe('murmur logs with a Model that has code', () => {
  const pod = (name: string, validator: string, status: object = {}) => ({
    metadata: { name, labels: { 'murmuration.dev/training-model': 'app', 'murmuration.dev/training-for': validator } },
    status,
  });
  const printed = (second: string, text: string): string => `2026-11-21T12:00:${second}Z ${text}\n`;
  const preparing = {
    phase: 'Pending',
    initContainerStatuses: [{ name: 'prepare', started: true, state: { running: {} } }],
  };
  const training: Replies = {
    ...usual,
    'GET /apis/murmuration.dev/v1alpha1/namespaces/default/models': {
      items: [{ metadata: { name: 'app' }, spec: { code: { runtime: 'local' } } }],
    },
    [`GET ${pods}`]: { items: [pod('app-a', 'flock-0'), pod('app-b', 'flock-1', preparing)] },
    [`GET ${pods}/app-a/log`]: printed('01', '10%\r100% \x1b[31mdone\x1b[0m\x07\r') + printed('03', '  File "a.py"'),
    [`GET ${pods}/app-b/log`]: (url) => printed('02', `from ${url.searchParams.get('container')}`),
  };

  it('shows what the code prints without control characters, or why it has not started', async () => {
    expect((await logs(['app'], training)).out).toBe(
      'app/flock-0  100% done\napp/flock-1  from prepare\napp/flock-0    File "a.py"\n',
    );
  });

  it('shows training pods with all validators, and those of one validator with -c code', async () => {
    expect((await logs([], training)).out).toMatch(/^flock-0 +2026.*\napp\/flock-0 +100% done$/m);
    expect((await logs(['flock-1', '-c', 'code'], training)).out).toBe('from prepare\n');
    expect((await logs(['flock'], training)).out).not.toContain('app/');
  });

  it('says so if the pods are gone', async () => {
    const end = await logs(['app'], { ...training, [`GET ${pods}`]: { items: [] } });
    expect(end).toMatchObject({ code: 1, err: expect.stringContaining('exist only while a Model with code trains') });
  });

  it.each([
    ['RoundsCompleted', /The run of app has ended, so its training pods were deleted.*murmur logs app --follow/s],
    ['RuntimeRefused', /app has no training pod: Add a runtime\./],
  ])('says why there is no output after %s', async (reason, expected) => {
    const conditions = [{ type: 'Learning', status: 'False', reason, message: 'Add a runtime.' }];
    const items = [{ metadata: { name: 'app' }, spec: { code: { runtime: 'local' } }, status: { conditions } }];
    const models = 'GET /apis/murmuration.dev/v1alpha1/namespaces/default/models';
    const { err } = await logs(['app'], { ...training, [models]: { items }, [`GET ${pods}`]: { items: [] } });
    expect(err).toMatch(expected);
  });

  it('follows the pod that replaces another', async () => {
    const io = fakeIo({ folder, env: { HOME: folder } });
    const lists = [[pod('app-a', 'flock-0')]];
    const replies = {
      ...training,
      [`GET ${pods}`]: () => {
        if (io.written.out().includes('again')) io.stop.abort();
        return { items: lists.shift() ?? [pod('app-c', 'flock-0')] };
      },
      [`GET ${pods}/app-c/log`]: printed('04', 'again'),
    };
    expect((await logs(['app', '-f'], replies, io)).out).toBe('100% done\n  File "a.py"\nagain\n');
  });
});
