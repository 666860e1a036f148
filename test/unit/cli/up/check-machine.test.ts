import { describe, expect, it } from 'vitest';
import { resourceWarning } from '../../../../src/cli/up/check-machine.ts';
import { parseManifest } from '../../../../src/cli/up/manifest.ts';

const fleet = (replicas: number) =>
  parseManifest(
    `{apiVersion: murmuration.dev/v1alpha1, kind: ValidatorFleet, metadata: {name: a}, spec: {replicas: ${replicas}}}`,
    'm',
  );
const gib = 1024 ** 3;
const machine = { free: 8 * gib, processors: 2, load: 0.5 };

describe('resources for a fleet on this machine', () => {
  it('is nothing to speak of where there is enough', () => {
    expect(resourceWarning(fleet(4), machine)).toBeUndefined();
    expect(resourceWarning(fleet(4), { ...machine, free: undefined })).toBeUndefined();
  });
  it('is told where memory is low, with what to do', () => {
    expect(resourceWarning(fleet(4), { ...machine, free: 0.5 * gib })).toMatch(
      /^low on memory: 512 MiB free, but 4 validators need about \d+ MiB\. .*lower spec\.replicas/,
    );
  });
  it('is told where other work takes the processors', () => {
    expect(resourceWarning(fleet(4), { ...machine, load: 9 })).toContain('load 9 on 2 processors');
  });
});
