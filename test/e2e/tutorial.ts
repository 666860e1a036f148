import { afterAll, describe, expect, test } from 'vitest';
import { patient } from '../time-limits.ts';
import { command, eventually } from './cluster.ts';
import { INSTALLS, linesOf } from './docs.ts';

const PAGE = 'docs/tutorials/kubernetes.md';
/** The tutorial begins without an operator, so it gets a cluster of its own. */
const CLUSTER = 'murmuration-tutorial';

/** What the tutorial promises of each command after the installation, in their order. */
const PROMISES: readonly ((said: string) => void)[] = [
  (said) => expect(said).toMatch(/digits created\n.*flock created/),
  (said) => expect(said).toContain('condition met'),
  (said) => expect(said).toContain('condition met'),
  (said) => expect(said.match(/^flock-\d +default +yes /gm)).toHaveLength(4),
  (said) => {
    const [row = []] = (JSON.parse(said) as { predictions: number[][] }).predictions;
    expect(row.indexOf(Math.max(...row))).toBe(7);
  },
  (said) => expect(said.match(/validator="flock-\d".*\} (0\.\d+|1)$/gm)).toHaveLength(4),
  (said) => {
    expect(said).toMatch(/^murmuration_model_accuracy_ratio\{.*"digits".*\} 0\.9/m);
    expect(said).toMatch(/^murmuration_model_converged_bool\{.*"digits".*\} 1$/m);
    expect(said).toMatch(/^murmuration_model_divergence_ratio\{.*"digits".*\} \d/m);
  },
];

const shell = (lines: readonly string[]): Promise<string> => command('bash', ['-ec', lines.join('\n')]);

/** Runs the commands after the installation. Each sees the variables that earlier ones have set. */
async function follow(kubeconfig: string, lines: readonly string[]): Promise<void> {
  const variables = [`export KUBECONFIG=${kubeconfig}`];
  const promises = [...PROMISES];
  for (const line of lines) {
    if (/^[A-Z]+=/.test(line)) {
      variables.push(line);
      continue;
    }
    const check = promises.shift();
    if (check === undefined) throw new Error(`The test has no check for: ${line}`);
    const run = () => shell([...variables, line]).then((said) => check(said) ?? true);
    // Figures come with the reports of validators, which are late on a busy machine.
    await (line.startsWith('kubectl get') ? eventually(line, 60, run) : run());
  }
  expect(promises).toEqual([]);
}

export const tutorial = (): void => {
  describe('the tutorial for Kubernetes', () => {
    afterAll(() => command('tools/cluster.sh', ['delete', CLUSTER]));

    test('installs with the same commands as the README and the page on installation', async () => {
      const installs = async (page: string) => (await linesOf(page)).filter((line) => INSTALLS.test(line));
      const shown = await installs(PAGE);
      expect(await installs('README.md')).toEqual(shown);
      expect((await installs('docs/operations/install.md')).slice(0, 3)).toEqual(shown.slice(0, 3));
    });

    test('leads from an empty cluster to the metrics', { timeout: patient(900_000) }, async () => {
      const [install, ...others] = (await linesOf(PAGE)).filter((line) => !line.startsWith('docker '));
      const image = process.env.MURMURATION_E2E_IMAGE!;
      await command('tools/cluster.sh', ['delete', CLUSTER]);
      const kubeconfig = (await command('tools/cluster.sh', ['create', CLUSTER])).trim();
      // There is no registry, so the nodes get the image that the tests have built, which has another tag.
      await command('tools/image.sh', ['load', image, CLUSTER]);
      const tag = `--set-string image.tag=${image.split(':')[1]}`;
      expect(await shell([`export KUBECONFIG=${kubeconfig} REGISTRY=`, `${install} ${tag}`])).toContain(
        'STATUS: deployed',
      );
      await follow(kubeconfig, others);
    });
  });
};
