import { describe } from 'vitest';

/** Runs several groups of tests in parallel. The tests within a group run in order. */
export const sideBySide = (...groups: readonly (() => void)[]): void => {
  describe('side by side', () => {
    for (const group of groups) {
      describe.concurrent('in its own order', () => {
        describe(group.name, { concurrent: false }, group);
      });
    }
  });
};
