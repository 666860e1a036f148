import { expect, it } from 'vitest';
import { podLogger } from '../../../src/cli/commands/pod-logger.ts';
import type { Io } from '../../../src/cli/io.ts';

function lineWith(fields: object): string {
  const lines: string[] = [];
  const log = podLogger('validator', false, { env: {} } as Io, { write: (line) => lines.push(line) });
  log.child({ network: 'first' }).child({ network: 'second' }).info(fields, 'runs');
  return lines.join('');
}

it('writes each key once, with its last value', () => {
  expect(lineWith({ network: 'third' }).match(/"network":"\w+"/g)).toEqual(['"network":"third"']);
});

it('keeps all digits of a large amount, and ends the line', () => {
  expect(lineWith({ amount: 10n ** 21n + 1n })).toMatch(/"amount":1000000000000000000001,"msg":"runs"}\n$/);
});

it('writes a line whose keys and texts have quotes and control characters', () => {
  const fields = { 'a"b': 'c"\n\u0000\\', ratio: Number.NaN };
  expect(JSON.parse(lineWith(fields))).toMatchObject({ ...fields, ratio: null });
});
