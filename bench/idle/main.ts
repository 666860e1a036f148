import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Home } from '../../test/scenario/cluster.ts';
import { grid, round } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';

const HELP = `Measures the fleet of make up after its Model has stopped. Needs Linux.

    npm run bench -- idle [--settle N] [--minutes N]

  --settle N    minutes to wait before the measurement (default 5)
  --minutes N   length of the measurement (default 7, which includes one renewal of the records in the DHT)
  --help        show this help

Examples:
  npm run bench -- idle
  npm run bench -- idle --settle 2 --minutes 1`;

const MANIFEST = join(import.meta.dirname, '../../manifests/validator.yaml');
const TICKS_PER_SECOND = 100;

/** The mean of a figure in /proc over the processes that run this command. */
async function meanOf(home: Home, command: string, file: string, read: (text: string) => number): Promise<number> {
  const processes = (await home.processes()).filter(({ words }) => words.split(' ').includes(command));
  const figures = await Promise.all(
    processes.map(async ({ pid }) => read(await readFile(`/proc/${pid}/${file}`, 'utf8'))),
  );
  return figures.reduce((sum, one) => sum + one, 0) / figures.length;
}

const cpuSeconds = (home: Home): Promise<number> =>
  meanOf(home, 'validator', 'stat', (text) => {
    const [user, system] = text
      .slice(text.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11);
    return (Number(user) + Number(system)) / TICKS_PER_SECOND;
  });

const signerMebibytes = (home: Home, field: string): Promise<number> =>
  meanOf(home, 'signer', 'status', (text) => Number(new RegExp(`${field}:\\s+(\\d+)`).exec(text)?.[1]) / 1024);

/** The number of files on all volumes that were written after this time. */
async function writtenSince(home: Home, since: number): Promise<number> {
  const volumes = join(home.folder, 'cache', 'embedded-murmuration', 'pods', 'claims');
  const names = await readdir(volumes, { recursive: true });
  // A temporary file may be gone by now.
  const found = await Promise.all(names.map((name) => stat(join(volumes, name)).catch(() => undefined)));
  return found.filter((one) => one?.isFile() && one.mtimeMs > since).length;
}

async function measure(home: Home, minutes: number, signal: AbortSignal): Promise<readonly string[]> {
  const [since, before] = [Date.now(), await cpuSeconds(home)];
  await sleep(minutes * 60_000, undefined, { signal });
  return [
    ((await cpuSeconds(home)) - before) / minutes,
    await writtenSince(home, since),
    await signerMebibytes(home, 'VmRSS'),
    await signerMebibytes(home, 'RssAnon'),
  ].map((figure) => String(round(figure)));
}

const { values } = commandLine(HELP, {
  options: { settle: { type: 'string', default: '5' }, minutes: { type: 'string', default: '7' } },
});
const [settle, minutes] = [wholeNumber('settle', values.settle), wholeNumber('minutes', values.minutes)];
// After Ctrl-C, this process still has to remove its cluster.
const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interrupted.abort());
const home = await Home.make();
try {
  await home.done('up', '--cluster', 'embedded', '--manifest', MANIFEST);
  await sleep(settle * 60_000, undefined, { signal: interrupted.signal });
  const heads = ['CPU s of a validator per minute', 'files written', 'signer, MiB', 'of that not shared'];
  console.log(grid(heads, [await measure(home, minutes, interrupted.signal)]));
} finally {
  await home.remove();
}
