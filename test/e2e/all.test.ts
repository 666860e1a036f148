import { describe } from 'vitest';
import { FULL } from '../full-form.ts';
import { badInput } from './bad-input.ts';
import { byHand } from './by-hand.ts';
import { byLabel } from './by-label.ts';
import { byzantine } from './byzantine.ts';
import { docs } from './docs.ts';
import { flock } from './flock.ts';
import { operatorAway } from './operator-away.ts';
import { pipeline } from './pipeline.ts';
import { removal } from './removal.ts';
import { rollout } from './rollout.ts';
import { strangers } from './strangers.ts';
import { streams } from './streams.ts';
import { trialChain } from './trial-chain.ts';
import { users } from './users.ts';

/** Runs several parts in parallel. The tests within a part run in order. */
const sideBySide = (...parts: readonly (() => void)[]): void => {
  describe('side by side', () => {
    for (const part of parts) {
      describe.concurrent('in its own order', () => {
        describe(part.name, { concurrent: false }, part);
      });
    }
  });
};

// All parts are in one file, so that their order is defined. A fleet is deleted as soon as its tests have ended, since
// the others need the processor time.
if (FULL) byLabel();
sideBySide(function theFleet() {
  flock();
  docs();
  users();
  rollout();
  strangers();
}, badInput);
operatorAway();
removal();
if (FULL) streams();
byzantine();
if (FULL) sideBySide(pipeline, trialChain);
byHand();
