/** The fleet that `murmur up` has installed with Helm. These tests share it, so they are in one file, which defines their order. */
import { badInput } from './bad-input.ts';
import { flock } from './flock.ts';
import { NumpySample, numpyImage } from './numpy-sample.ts';
import { operatorAway } from './operator-away.ts';
import { removal } from './removal.ts';
import { sideBySide } from './side-by-side.ts';
import { strangers } from './strangers.ts';

sideBySide(
  function theFleet() {
    flock();
    strangers();
  },
  badInput,
  numpyImage,
);
// The sample trains while the test without the operator waits.
const sample = new NumpySample('flock', 4);
sample.start(30);
sideBySide(
  function withoutOperator() {
    operatorAway(30);
  },
  function ownCode() {
    sample.isolation();
    sample.hurry();
  },
);
sample.end();
removal();
