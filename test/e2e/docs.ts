import { readFile, rm } from 'node:fs/promises';
import { afterAll, describe, expect, inject, test } from 'vitest';
import { command } from './cluster.ts';

const root = new URL('../..', import.meta.url).pathname;

/** The lines of a page that are indented as code, or follow a prompt. */
export async function linesOf(page: string): Promise<readonly string[]> {
  const text = await readFile(`${root}/${page}`, 'utf8');
  return text.split('\n').flatMap((line) => /^(?: {4}(?:\$ )?|\$ )(.*)$/.exec(line)?.[1] ?? []);
}

/** Commands that need a cluster without the operator and the fleet. tutorial.ts covers them. */
export const INSTALLS = /^(docker|helm install|kubectl apply) /;

/** The commands in a page that work with a running fleet. `top` needs a terminal. Other tests run those of code. */
async function commandsOf(page: string): Promise<readonly string[]> {
  const lines = (await linesOf(page)).filter((line) => /^(\.\/murmur|kubectl|helm) /.test(line));
  const elsewhere = /^\.\/murmur (top|pull spirals|train samples\/code\/)/;
  return [...new Set(lines)].filter((line) => !elsewhere.test(line) && !INSTALLS.test(line));
}

export const docs = (): void => {
  describe('the commands in the documentation', () => {
    afterAll(async () => {
      for (const made of ['authority-key.yaml', 'digits-model']) {
        await rm(`${root}/${made}`, { recursive: true, force: true });
      }
    });

    test.each([['README.md'], ['docs/reference/cli.md']])('%s: work as written', async (page) => {
      const commands = await commandsOf(page);
      expect(commands.length).toBeGreaterThan(1);
      for (const line of commands) {
        const said = await command('bash', ['-c', `export KUBECONFIG=${inject('kubeconfig')}; ${line} 2>&1`]).catch(
          (error: Error & { stdout: string }) => Promise.reject(new Error(`${error.message}${error.stdout}`)),
        );
        expect(said, line).not.toBe('');
        if (!line.startsWith('./murmur train')) continue;
        expect(said).toMatch(/ KiB sent .* held-out rows/s);
        // The other tests expect one Model.
        await command('bash', [
          '-c',
          `KUBECONFIG=${inject('kubeconfig')} kubectl delete mdl customers --cascade=foreground`,
        ]);
      }
    });

    test('helm test passes, as printed after installing the chart', async () => {
      const said = await command('bash', [
        '-c',
        `export KUBECONFIG=${inject('kubeconfig')}; helm test ${process.env.MURMURATION_E2E_CLUSTER} -n murmuration-system`,
      ]);
      expect(said).toMatch(/Phase:\s+Succeeded/);
    });

    test('predict recognises the digit', async () => {
      const said = await command('bash', [
        '-c',
        `KUBECONFIG=${inject('kubeconfig')} ./murmur predict digits --file samples/seven.json -o json`,
      ]);
      const [row = []] = (JSON.parse(said) as { predictions: number[][] }).predictions;
      expect(row.indexOf(Math.max(...row))).toBe(7);
    });
  });
};
