import { statSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { imageCommand, startSignerProcess } from './image-signer.ts';

/** Prints the address of each module that a process loads. */
const SPY = `import { registerHooks } from 'node:module';
registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) });`;

/** It loads 2.3 MB. Each further megabyte of code takes several of memory. */
const MAX_CODE_BYTES = 2_600_000;

describe('the signer of the image, which has signed a vote,', () => {
  let lines: readonly string[];
  const files = (): readonly string[] => lines.filter((line) => line.startsWith('file:'));

  beforeAll(async () => {
    const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(SPY)}`;
    const signer = await startSignerProcess(await imageCommand(), { NODE_OPTIONS });
    try {
      await signer.vote(100);
    } finally {
      lines = (await signer.stop()).split('\n');
    }
  });

  it('has accepted its charter, and stops cleanly', () => {
    const messages = lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line));
    expect(messages.filter(({ level }) => level !== 'info')).toEqual([]);
    expect(messages.at(-1)).toMatchObject({ msg: 'stopped' });
  });

  it('has loaded nothing from outside of the bundle', () => {
    expect(files()).not.toEqual([]);
    expect(files().filter((url) => !url.includes('/bundles/'))).toEqual([]);
  });

  it('has loaded only a small part of the bundle', () => {
    const bytes = files().reduce((sum, url) => sum + statSync(new URL(url)).size, 0);
    expect(bytes, files().join('\n')).toBeLessThan(MAX_CODE_BYTES);
  });
});
