/** Is preloaded into each validator, so that its limits hold from the start. They are in the query of this module's URL. */
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { resolve } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import { Confinement } from './limits.ts';

if (isMainThread) {
  const { limits, state } = JSON.parse(new URL(import.meta.url).searchParams.get('options') ?? '');
  new Confinement(limits, process.env.HOSTNAME ?? '').enter(resolve(`.${state}`));
  // Scratch space counts too.
  const scratch = resolve(`.${state}/scratch`);
  mkdirSync(scratch, { recursive: true });
  rmSync('tmp');
  symlinkSync(scratch, 'tmp');
}
