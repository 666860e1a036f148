/** Makes the disk of a validator slow while a file exists. Its process imports this through NODE_OPTIONS. */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { realDisk } from '../../../../src/lib/disk/disk.ts';

/** Loading a version takes two reads at least, and so longer than a request waits before it asks a neighbour. */
const READ_MS = 2000;
const WRITE_MS = 200;

/** @public It is imported by the code in {@link slowDiskTemplate}. */
export function slowDownWhile(flag: string): void {
  const delayed =
    <Arguments extends [string, ...unknown[]], Result>(ms: number, call: (...all: Arguments) => Promise<Result>) =>
    async (...all: Arguments): Promise<Result> => {
      if (all[0].includes('/chunks/') && existsSync(flag)) await sleep(ms);
      return call(...all);
    };
  realDisk.readFile = delayed(READ_MS, realDisk.readFile);
  realDisk.readInto = delayed(READ_MS, realDisk.readInto!);
  realDisk.rename = delayed(WRITE_MS, realDisk.rename);
}

/** A `podTemplate` for that. It has no plain path, since the embedded cluster rewrites those that are below a mount. */
export function slowDiskTemplate(flag: string): object {
  const code = `(await import(${JSON.stringify(import.meta.url)})).slowDownWhile(${JSON.stringify(flag)});`;
  const value = `--import=data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;
  return { spec: { containers: [{ name: 'validator', env: [{ name: 'NODE_OPTIONS', value }] }] } };
}
