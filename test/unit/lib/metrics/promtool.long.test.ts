import { describe, expect, test } from 'vitest';
import { findPrometheus, promtool } from './prometheus-programs.ts';
import { declared, filled, isDeprecated, ofOperator, ofValidator } from './registries.ts';

const programs = await findPrometheus();
if ('why' in programs) test.skip(`promtool (${programs.why})`);

describe.runIf('folder' in programs)('promtool', () => {
  const folder = 'folder' in programs ? programs.folder : '';

  test.each([
    ['operator', ofOperator],
    ['validator', ofValidator],
  ])('objects to no metric of the %s but deprecated ones', async (_, registryOf) => {
    const registry = registryOf();
    const { output } = await promtool(folder, ['check', 'metrics'], await filled(registry));
    const objections = output.split('\n').filter((line) => line !== '');
    expect(objections.length).toBeGreaterThan(3); // it read them
    const deprecated = new Set(
      declared(registry)
        .filter(isDeprecated)
        .map(({ name }) => name),
    );
    expect(objections.filter((line) => !deprecated.has(line.split(' ')[0] ?? ''))).toEqual([]);
  });
});
