import { describe } from 'vitest';
import { FULL } from '../full-form.ts';
import { otherFaults } from './faults.ts';
import { withstands } from './withstands.ts';

/** This fault alone takes three minutes. In the short form, stale.test.ts shows outdated data to the operator. */
const LAGGING = 'a server that lags behind after a fail-over';
const faults = Object.fromEntries(Object.entries(otherFaults).filter(([name]) => FULL || name !== LAGGING));

describe('an operator whose writes or network fail while users make changes', () => withstands(faults));
