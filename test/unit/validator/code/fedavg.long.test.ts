import { test } from 'vitest';
import { expectFedAvg } from './fedavg-case.ts';

// These seeds have each number of sites from 2 to 8, each kind of labels, and each kind of fault.
test.each([2, 3, 4, 5, 6, 7, 8])('common rounds give the weights of an independent FedAvg with seed %i', (seed) =>
  expectFedAvg(seed),
);
