/** What a validator keeps for its code, through the routes of the code and those of `murmur pull`. */
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Fastify from 'fastify';
import { describe, expect, it, onTestFinished } from 'vitest';
import { pullOutputs } from '../../../../src/client/pull/pull-outputs.ts';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { createCodeServer } from '../../../../src/validator/code/server.ts';
import { LOG_BYTES, SiteFiles } from '../../../../src/validator/code/site-files.ts';
import { SiteRecord } from '../../../../src/validator/code/site-record.ts';
import { offerSiteFiles } from '../../../../src/validator/code/site-routes.ts';
import { TrainingPod } from '../../../../src/validator/code/training-pod.ts';

async function newFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'site-files-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

async function setUp(room = 1e9) {
  const folder = await newFolder();
  const kept = { files: new SiteFiles({ folder, disk: realDisk, room: () => room }), run: 'a1' };
  const pod = new TrainingPod(systemClock);
  const http = createCodeServer({
    callerOf: () => ({ pod, upload: undefined, isFinished: false, kept }),
    uploads: () => Promise.reject(new Error('There are none.')),
  });
  const ask = async (method: 'GET' | 'PUT' | 'POST' | 'DELETE', route: string, payload?: string | Buffer) => {
    const headers = {
      authorization: 'Bearer t',
      'content-type': 'application/octet-stream',
      'murmuration-session': 'a',
    };
    const { statusCode, body } = await http.inject({
      method,
      url: `/v1/${route}`,
      headers,
      ...(payload && { payload }),
    });
    return statusCode === 200 ? body : statusCode < 400 || statusCode === 404 ? statusCode : `${statusCode} ${body}`;
  };
  return { folder, kept, ask };
}

/** Pulls from a gateway on loopback into a new folder. */
async function pullFrom(routes: (gateway: ReturnType<typeof Fastify>) => void) {
  const gateway = Fastify();
  routes(gateway);
  await gateway.listen({ host: '127.0.0.1', port: 0 });
  onTestFinished(() => gateway.close());
  const tunnels = { to: async () => (gateway.server.address() as AddressInfo).port, refusal: () => undefined };
  const chosen = { model: { uid: 'u' }, pods: new Map([['north', 'north']]) };
  const parent = await newFolder();
  const context = { connection: { tunnels }, signal: new AbortController().signal };
  return { parent, ...(await pullOutputs(join(parent, 'out'), chosen as never, context as never)) };
}

describe('the state of the code', () => {
  it('is that from before the round, also if the round is trained again, and only for the same code', async () => {
    const { ask, kept, folder } = await setUp();
    for (const round of [1, 2, 3]) await ask('PUT', `state?round=${round}`, `after ${round}`);
    expect([await ask('GET', 'state'), await ask('GET', 'state?before=3')]).toEqual(['after 3', 'after 2']);
    expect(await readdir(folder)).toHaveLength(2);
    kept.run = 'b2';
    expect(await ask('GET', 'state')).toBe(404);
  });

  it('is refused with the size to add, unless there is room for two', async () => {
    const { ask } = await setUp(15);
    expect(await ask('PUT', 'state?round=1', 'ten bytes.')).toMatch(
      /^507 .*Raise storage.size of the validators by 1Mi/,
    );
  });
});

describe('output files and the log', () => {
  it('are pulled as they were last written, without the state', async () => {
    const { ask, kept } = await setUp();
    await ask('PUT', 'state?round=1', 'secret');
    for (const [path, text] of Object.entries({ 'old.txt': 'old', 'a b/ä.txt': 'first' }))
      await ask('PUT', `output?path=${encodeURIComponent(path)}`, text);
    await ask('PUT', 'output?path=a%20b/%C3%A4.txt', 'second');
    await ask('DELETE', 'output?path=old.txt');
    await ask('POST', 'log', 'one line\n');
    const { parent, files } = await pullFrom((gateway) => offerSiteFiles(gateway, () => kept.files));
    expect(files).toEqual(['logs/north.log', 'outputs/north/a b/ä.txt']);
    expect(await readFile(join(parent, 'out', files[1]!), 'utf8')).toBe('second');
  });

  it.each(['../up', '/root', 'a//b', 'a\\b', 'C:x', 'a/./b', 'x'.repeat(181), ''])(
    'refuse the path %j',
    async (path) => {
      const { ask } = await setUp();
      expect(await ask('PUT', `output?path=${encodeURIComponent(path)}`, 'text')).toMatch(/^400 .*must be relative/);
    },
  );

  it('do not keep the earlier content of a file that has grown too large', async () => {
    const { ask } = await setUp(10);
    await ask('PUT', 'output?path=model.pt', 'small');
    expect(await ask('PUT', 'output?path=model.pt', 'far too large')).toMatch(/^507/);
    expect(await ask('GET', 'output?path=model.pt')).toBe(404);
  });

  it('keep the end of a long log', async () => {
    const { kept } = await setUp();
    for (const letter of 'abc') await kept.files.appendLog(Buffer.alloc(LOG_BYTES, letter));
    const log = Buffer.from(await kept.files.log());
    expect([log.length, log.toString('latin1', 0, 1), log.toString('latin1', log.length - 1)]).toEqual([
      2 * LOG_BYTES,
      'b',
      'c',
    ]);
  });

  it('are not written outside the folder, whatever a validator lists', async () => {
    const { parent, warnings } = await pullFrom((gateway) => {
      gateway.get('/code/u/outputs', async () => ({ files: [{ path: '../../../escaped', bytes: 1 }] }));
      gateway.get('/code/u/output', async () => 'x');
    });
    expect(warnings).toEqual([expect.stringContaining('Files of the code of north are missing')]);
    expect(await readdir(parent)).toEqual([]);
  });
});

describe('the record of a site', () => {
  const recordIn = async (folder: string, run: string): Promise<SiteRecord> => {
    const record = new SiteRecord(join(folder, 'record.json'), realDisk, run);
    await record.load();
    return record;
  };

  it('outlasts a restart, but not other code', async () => {
    const folder = await newFolder();
    const record = await recordIn(folder, 'a1');
    record.trained(6, { rows: 40, finished: true }, { train_loss: 2 });
    record.trained(7, { finished: true, idle: true }, {});
    for (const milliseconds of [9000, 120.4, 110]) record.took(milliseconds);
    record.ended('cid', { metrics: { dice: 0.5 }, warnings: [], mismatch: 'It lacks a.' });
    await record.save();
    expect((await recordIn(folder, 'a1')).report).toEqual({
      roundMilliseconds: 120,
      rows: 40,
      endedAfter: 6,
      mismatch: 'It lacks a.',
      metrics: { dice: 0.5, train_loss: 2 },
    });
    expect((await recordIn(folder, 'b2')).report).toEqual({});
  });

  it('warns of an evaluation that has never depended on the weights', async () => {
    const record = await recordIn(await newFolder(), 'a1');
    const warningsAfter = (round: number, blind: boolean): number => {
      record.evaluated(round, { blind });
      return record.report.warnings?.length ?? 0;
    };
    expect([warningsAfter(1, true), warningsAfter(3, true), warningsAfter(4, false), warningsAfter(9, true)]).toEqual([
      0, 1, 0, 0,
    ]);
  });
});
