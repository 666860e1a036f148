import { test } from 'vitest';
import { expectFedAvg } from './fedavg-case.ts';

test('three sites get the weights of an independent FedAvg, although a validator restarts', () => expectFedAvg(1));
