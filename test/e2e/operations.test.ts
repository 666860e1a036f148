/** What happens to a fleet after its start. These tests share it, so they are in one file, which defines their order. */
import { byHand } from './by-hand.ts';
import { docs } from './docs.ts';
import { operatorAway } from './operator-away.ts';
import { recovery } from './recovery.ts';
import { removal } from './removal.ts';
import { rollout } from './rollout.ts';
import { tutorial } from './tutorial.ts';
import { users } from './users.ts';

recovery();
docs();
users();
rollout();
operatorAway(120);
removal();
tutorial();
byHand();
