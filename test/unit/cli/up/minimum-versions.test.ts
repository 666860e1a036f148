import { readFileSync } from 'node:fs';
import { parseEnv } from 'node:util';
import { describe, expect, it } from 'vitest';

const versions = parseEnv(readFileSync('tools/versions.env', 'utf8'));
const minorOf = (name: string): string => /v(\d+\.\d+)\./.exec(versions[name] ?? '')?.[1] ?? `no ${name}`;

/** The first release of kind that can start the node images of a release of Kubernetes. Add a row for a new image. */
const firstKind: Readonly<Record<string, string>> = { '1.35': '0.32' };

it('gives users the minor release of Kubernetes that the tests run', () => {
  expect(minorOf('KIND_NODE_IMAGE')).toBe(minorOf('KUBERNETES_VERSION'));
});

describe('the oldest programs that are taken from the PATH', () => {
  it('include no kind that cannot start the node image', () => {
    expect(minorOf('KIND_MINIMUM')).toBe(firstKind[minorOf('KIND_NODE_IMAGE')]);
  });

  it('are not newer than the kind that is built', () => {
    const order = minorOf('KIND_MINIMUM').localeCompare(minorOf('KIND_VERSION'), 'en', { numeric: true });
    expect(order).toBeLessThanOrEqual(0);
  });

  it('are those that the manual names', () => {
    const [kind, helm, kubectl] = ['KIND', 'HELM', 'KUBECTL'].map((name) => minorOf(`${name}_MINIMUM`));
    const page = readFileSync('docs/reference/cluster.md', 'utf8').replaceAll('\n', ' ');
    expect(page).toContain(`at least kind ${kind}, helm ${helm} and kubectl ${kubectl}`);
  });
});
