import { existsSync, readFileSync } from 'node:fs';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { patient } from './test/time-limits.ts';

/** Tests of test/apiserver that are skipped on the embedded API server, each with the reason: `{"kube/x.test.ts": "..."}`. */
const EXCEPTIONS = 'test/apiserver/embedded-exceptions.json';
const exceptions = existsSync(EXCEPTIONS) ? Object.keys(JSON.parse(readFileSync(EXCEPTIONS, 'utf8')) as object) : [];

/** The folder src/ of this checkout. */
const SOURCES = new RegExp(`^${import.meta.dirname.replace(/\W/g, '\\$&')}/src/`);

const shared = {
  // Each wait has a limit of its own, which follows the load of the machine (test/time-limits.ts). These two do not follow it, and only
  // end tests that hang. So they are several times what the longest test takes.
  testTimeout: patient(900_000),
  hookTimeout: patient(900_000),
  expect: { poll: { timeout: patient(20_000), interval: 50 } },
  // Node runs the sources itself, as it does for users. Vitest would transform them, and turn every use of an import into a call.
  server: { deps: { external: [SOURCES] } },
};

/** Tests of test/apiserver on the embedded API server. They mostly wait, and load the same modules. */
const embedded = {
  ...shared,
  exclude: exceptions.map((name) => `test/apiserver/${name}`),
  globalSetup: ['test/apiserver/embedded-setup.ts'],
  maxWorkers: 4,
  isolate: false,
  sequence: { groupOrder: 1 },
};

const LONG =
  /\/test\/(scenario\/|models\/|package\/|apiserver\/operator\/|fault\/(\w+-faults|stale)\.test\.ts$|unit\/(releases|validator)\/.*\.long)/;

/** Starts the files that take minutes first, so that no worker runs one of them alone at the end. */
class LongFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isLong = ({ moduleId }: TestSpecification): boolean => LONG.test(moduleId);
    const sorted = await super.sort(files);
    return [...sorted.filter(isLong), ...sorted.filter((file) => !isLong(file))];
  }
}

/**
 * A project is an environment for tests; CONTRIBUTING.md says what each needs. test/parts/table.ts says which command runs which file.
 * `contract` runs tests of `apiserver` on the embedded API server. `operator` does the same with the operator's tests, and is run only by hand.
 */
export default defineConfig({
  test: {
    // On two cores, Vitest would start a single worker, but many tests mostly wait.
    maxWorkers: 2,
    sequence: { sequencer: LongFilesFirst },
    coverage: { include: ['src/**/*.ts'], reporter: ['text-summary', 'html'] },
    projects: [
      {
        test: {
          ...shared,
          name: 'unit',
          include: ['test/unit/**/*.test.ts'],
          exclude: ['**/*.{medium,long}.test.ts'],
          setupFiles: ['test/seed.ts'],
          testTimeout: patient(300_000),
          // Loading libp2p, TensorFlow.js and the Kubernetes client again for each file took half of the time.
          isolate: false,
        },
      },
      {
        test: {
          ...shared,
          name: 'unit-long',
          include: ['test/unit/**/*.{medium,long}.test.ts'],
          setupFiles: ['test/seed.ts'],
          isolate: false,
        },
      },
      { test: { ...embedded, name: 'contract', include: ['test/apiserver/{api,cli,embedded,kube}/**/*.test.ts'] } },
      { test: { ...embedded, name: 'operator', include: ['test/apiserver/operator/**/*.test.ts'] } },
      {
        test: { ...shared, name: 'scenario', include: ['test/scenario/**/*.test.ts'], exclude: ['**/*.long.test.ts'] },
      },
      { test: { ...shared, name: 'scenario-long', include: ['test/scenario/**/*.long.test.ts'] } },
      { test: { ...shared, name: 'models', include: ['test/models/**/*.test.ts'] } },
      { test: { ...shared, name: 'image', include: ['test/image/**/*.test.ts'] } },
      {
        test: {
          ...shared,
          name: 'vulkan',
          include: ['test/vulkan/**/*.test.ts'],
          globalSetup: ['test/vulkan/setup.ts'],
        },
      },
      { test: { ...shared, name: 'package', include: ['test/package/**/*.test.ts'] } },
      {
        test: {
          ...shared,
          name: 'browser',
          include: ['test/browser/**/*.test.ts'],
          globalSetup: ['test/apiserver/embedded-setup.ts'],
        },
      },
      {
        test: {
          ...shared,
          name: 'apiserver',
          include: ['test/apiserver/**/*.test.ts'],
          globalSetup: ['test/apiserver/setup.ts'],
          fileParallelism: false,
          isolate: false,
        },
      },
      {
        test: {
          ...shared,
          name: 'fault',
          include: ['test/fault/**/*.test.ts'],
          exclude: ['**/*.long.test.ts'],
          globalSetup: ['test/apiserver/setup.ts'],
          // These tests mostly wait for time limits, and some wait for others that run in parallel.
          maxWorkers: 4,
          sequence: { groupOrder: 1 },
        },
      },
      { test: { ...shared, name: 'fault-long', include: ['test/fault/**/*.long.test.ts'] } },
      {
        test: {
          ...shared,
          name: 'e2e',
          include: ['test/e2e/*.test.ts'],
          globalSetup: ['test/e2e/setup.ts'],
          fileParallelism: false,
          sequence: { concurrent: false },
        },
      },
    ],
  },
});
