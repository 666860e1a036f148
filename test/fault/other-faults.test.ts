import { describe } from 'vitest';
import { otherFaults } from './faults.ts';
import { withstands } from './withstands.ts';

describe('an operator whose writes or network fail while users make changes', () => withstands(otherFaults));
