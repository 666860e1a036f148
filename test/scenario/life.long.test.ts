import { test } from 'vitest';
import { runLife } from './life/run.ts';

test('the status of a Model stays true throughout its life', () => runLife(1, 1, console.log));
