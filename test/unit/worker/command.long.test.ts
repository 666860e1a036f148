import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { run } from '../../../src/cli/run.ts';
import { systemClock } from '../../../src/lib/base/index.ts';
import { workerInvitationText } from '../../../src/network/membership/index.ts';
import { startTaskProcess } from '../../../src/worker/task-process.ts';
import { eventually } from '../../scenario/cluster.ts';
import { family, left } from '../../scenario/processes.ts';
import { digitsHost } from '../ml/learning/rounds/hosts.ts';
import { invitationOf, scratch } from './fixtures.ts';
import { startLender } from './lender.ts';
import { adapterHost, scriptedHost } from './scripted-host.ts';

/** Runs the command in this process. */
async function failure(...words: readonly string[]): Promise<string> {
  let text = '';
  const note = (more: unknown): void => {
    text += more;
  };
  const folder = await scratch();
  const code = await run(['worker', 'run', ...words], {
    ...{ out: { write() {} }, err: { write: note }, note, folder, env: { MURMURATION_CACHE: folder }, now: Date.now },
    ...{ wait: async () => {}, readInput: async () => '', signal: new AbortController().signal },
  });
  return `${code} ${text.slice(text.indexOf('murmur: '))}`;
}

describe('murmur worker run', () => {
  it('trains an adapter, and keeps its base and its counts for the next run', async () => {
    const { file, env, verdict } = await adapterHost();
    const first = startLender([file, '-o', 'json'], { env });
    await first.says('Downloading the base');
    await first.says('Contributed 1 task');
    const { code, out } = await first.stop();
    expect(code).toBe(0);
    expect(JSON.parse(out)).toMatchObject({ kind: 'WorkerContribution', name: 'laptop', probation: 1 });
    expect(await verdict()).toBe('passed');

    // As PowerShell saves it.
    const input = Buffer.from(`\ufeff${await readFile(file, 'utf8')}`.replaceAll('\n', '\r\n'), 'utf16le');
    const second = startLender(['-'], { env: { ...env, HF_TOKEN: 'of-the-lender' }, input });
    await second.says(`Contributed ${JSON.parse(out).accepted + 1} tasks`);
    const processes = await family(second.pid);
    if (process.platform === 'linux')
      expect((await readFile(`/proc/${processes[1]!.pid}/environ`)).includes('of-the-lender')).toBe(false);
    expect((await second.stop('SIGKILL')).err).not.toContain('Downloading');
    await eventually('the child to end with its parent', 10, async () => (await left(processes)).length === 0);
  });

  it('replaces a child that was killed', async () => {
    const { file, env, verdict } = await scriptedHost(await digitsHost());
    const lender = startLender([file], { env });
    await lender.says('Contributed');
    process.kill((await family(lender.pid))[1]!.pid, 'SIGKILL');
    await lender.says('crashed: SIGKILL');
    await lender.says('Contributed');
    expect(await verdict()).toBe('passed');
  });

  it('refuses an oversized task', async () => {
    const start = new Uint8Array(5 * 2 ** 20);
    const next = async () => ({ kind: 'task', id: 1, start, batches: new Uint8Array(), timeoutMs: 1 }) as const;
    const { file } = await scriptedHost(await digitsHost(), { next });
    expect(await failure(file)).toMatch(/^1 murmur: Refused what the host has sent: it is too large.*\nFix: /);
  });

  it('refuses a base with wrong bytes', async () => {
    const { file } = await adapterHost({ chunk: async () => Uint8Array.of(1) });
    expect(await failure(file)).toMatch(/^1 murmur: Refused .* does not match its CID/);
  });

  it('refuses a model that cannot fit into --memory', async () => {
    const engine = await digitsHost();
    const setup = engine.taskSetup();
    const json = JSON.parse(Buffer.from(setup.bytes).toString());
    const bytes = Buffer.from(JSON.stringify({ ...json, columns: 500_000, shape: undefined, encoding: undefined }));
    const { file, env } = await scriptedHost(Object.assign(engine, { taskSetup: () => ({ ...setup, bytes }) }));
    const { err } = await startLender([file, '--memory', '512Mi'], { env }).ended;
    expect(err).toContain('more memory than the limit of 512Mi.\nFix: Raise --memory.');
    expect(err).not.toContain('Trying again');
  });

  it('says that an invitation has expired', async () => {
    const file = join(await scratch(), 'old.json');
    await writeFile(file, workerInvitationText(await invitationOf({ until: new Date(0) })));
    expect(await failure(file)).toMatch(/^1 murmur: The invitation expired at 1970.*\nFix: Ask/);
  });

  it.each([
    ['missing.json', 'cannot be read: no such file'],
    ['.', 'cannot be read'],
    ['-', 'This is not an invitation'],
    ['- --memory 4', 'at least 512Mi, such as 4Gi'],
    ['- --cpus 0', 'at least 0.05'],
    ['- --disk lots', 'such as 50Gi'],
  ])('takes "%s" for wrong usage', async (line, message) => {
    expect(await failure(...line.split(' '))).toMatch(new RegExp(`^2 .*${message}`));
  });
});

describe('the child of a worker', () => {
  async function start(memory: number) {
    const engine = await digitsHost();
    const child = await startTaskProcess({
      ...{ setup: engine.taskSetup().bytes, base: undefined, limits: { cpus: 1, memory, disk: 0 }, env: process.env },
      ...{ clock: systemClock, signal: new AbortController().signal, onEvent() {}, onCpu() {} },
    });
    onTestFinished(child.close);
    return { child, task: engine.openRound({ updates: 50, shares: [4] })!.tasks[0]! };
  }

  it('is killed when it takes more memory than its parent leaves', async () => {
    await expect(start(2 ** 20)).rejects.toMatchObject({ name: 'TaskError', fix: 'Raise --memory.' });
  });

  it('is given up when a task takes too long', async () => {
    const { child, task } = await start(2 ** 40);
    await expect(child.compute(task, 1)).rejects.toThrow('not done within');
  });
});
