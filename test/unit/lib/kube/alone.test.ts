import { readdir, readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';

const folder = new URL('../../../../src/lib/kube/', import.meta.url);

it('src/lib/kube imports few packages, and only types of the Kubernetes client', async () => {
  const files = (await readdir(folder, { recursive: true })).filter((file) => file.endsWith('.ts'));
  expect(files.length).toBeGreaterThan(15);
  for (const file of files) {
    const text = await readFile(new URL(file, folder), 'utf8');
    for (const [statement, from = ''] of text.matchAll(/(?:import|export)[^;'"]*from\s+'([^']+)'/g)) {
      if (from.startsWith('.')) continue;
      if (from === '@kubernetes/client-node') expect(statement, file).toMatch(/^import type/);
      else expect(from, file).toMatch(/^(node:.+|undici|prom-client)$/);
    }
  }
});
