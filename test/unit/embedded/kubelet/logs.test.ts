import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { lastText, readLog } from '../../../../src/embedded/kubelet/logs/reader.ts';
import { LogWriter } from '../../../../src/embedded/kubelet/logs/writer.ts';
import type { LogOptions } from '../../../../src/embedded/pod-access.ts';
import { FakeClock } from '../store/cluster.ts';

const log = { debug() {}, info() {}, warn() {}, error() {} };

describe('the log of a container', () => {
  let folder: string;
  let clock: FakeClock;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'log-'));
    clock = new FakeClock();
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const writer = (run = 0, maxBytes = 1e6): LogWriter => new LogWriter(folder, run, { clock, log, maxBytes });
  const read = async (options: LogOptions, of?: LogWriter, signal = new AbortController().signal): Promise<string> => {
    let text = '';
    for await (const part of readLog({ folder, run: 0, writer: of, now: clock.now() }, options, signal)) {
      text += Buffer.from(part).toString('utf8');
    }
    return text;
  };

  it('returns what was written, however it was split into chunks', async () => {
    const to = writer();
    for (const part of ['on', 'e\ntwo\nth', 'ree']) to.write('stdout', Buffer.from(part));
    to.end();
    expect(await read({})).toBe('one\ntwo\nthree');
    expect(await read({ tailLines: 2 })).toBe('two\nthree');
    expect(await read({ tailLines: 0 })).toBe('');
    expect(await read({ limitBytes: 5 })).toBe('one\nt');
  });

  it('begins as soon as its file can be opened', async () => {
    const blocked = join(folder, 'logs');
    writeFileSync(blocked, '');
    const to = new LogWriter(blocked, 0, { clock, log });
    to.write('stdout', Buffer.from('lost\n'));
    rmSync(blocked);
    to.write('stdout', Buffer.from('kept\n'));
    to.end();
    expect(lastText(blocked, 0, 100)).toBe('kept\n');
  });

  it('has a timestamp for each line', async () => {
    const to = writer();
    to.write('stdout', Buffer.from('early\n'));
    clock.advance(60_000);
    to.write('stderr', Buffer.from('late\n'));
    expect(await read({ sinceSeconds: 10 })).toBe('late\n');
    expect(await read({ sinceTime: '2026-01-01T00:00:30Z' })).toBe('late\n');
    expect(await read({ timestamps: true, tailLines: 1 })).toBe('2026-01-01T00:01:00.000Z late\n');
    to.end();
  });

  it('is followed to its end, across rotated files', async () => {
    const to = writer(0, 2000);
    to.write('stdout', Buffer.from('line 0\n'));
    const following = read({ follow: true }, to);
    for (let line = 1; line < 200; line += 1) {
      to.write('stdout', Buffer.from(`line ${line}\n`));
      await new Promise((resolve) => setImmediate(resolve));
    }
    to.end();
    expect(await following).toBe(Array.from({ length: 200 }, (_, line) => `line ${line}\n`).join(''));
    expect((await read({})).length).toBeLessThan(4000);
  });

  it('ends when its reader aborts', async () => {
    const to = writer();
    const stop = new AbortController();
    const following = read({ follow: true }, to, stop.signal);
    stop.abort();
    expect(await following).toBe('');
    to.end();
  });

  it('is kept for the current and the previous run', () => {
    for (let run = 0; run < 4; run += 1) writer(run).end();
    expect(readdirSync(folder).sort()).toEqual(['2.log', '3.log']);
  });
});
