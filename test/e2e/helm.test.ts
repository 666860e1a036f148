/** The fleet that `murmur up` has installed with Helm. These tests share it, so they are in one file, which defines their order. */
import { badInput } from './bad-input.ts';
import { flock } from './flock.ts';
import { operatorAway } from './operator-away.ts';
import { removal } from './removal.ts';
import { sideBySide } from './side-by-side.ts';
import { strangers } from './strangers.ts';

sideBySide(function theFleet() {
  flock();
  strangers();
}, badInput);
operatorAway(60);
removal();
