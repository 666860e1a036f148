import { pino } from 'pino';
import { expect, it } from 'vitest';
import { ChainError, type Outcome, type WorkersView } from '../../../../src/market/chain/index.ts';
import type { HeldStatement } from '../../../../src/operator/chain/calls.ts';
import { Forgers, type ForgersRound } from '../../../../src/operator/chain/forgers.ts';
import { address } from '../../market/settlement/fixtures.ts';

const key = address(7);
const atStake = [{ key, isAtStake: true }];
const statements = [{ certified: { statement: { period: 4, verdicts: [{ key }] } } } as unknown as HeldStatement];
const chainWith = (state: string): ForgersRound['chain'] => ({
  workers: async () => ({ deposits: [{ key, state }] }) as unknown as WorkersView,
});
const round = (changes: Partial<ForgersRound> = {}): ForgersRound => ({
  ...{ chain: chainWith('Leaving'), view: { nextPeriod: 5 }, contracts: [address(1)], recorded: undefined, now: 0 },
  ...{ statements: [], outcomes: [], signal: new AbortController().signal, log: pino({ level: 'silent' }) },
  validators: [{ report: { forgeries: [{ key, id: '', model: '', bytes: 1 }] } }],
  ...changes,
});

it('a deposit under notice is burned once its statement is final, and listed until validators know that', async () => {
  const forgers = new Forgers();
  expect(await forgers.calls(round({ statements, view: { nextPeriod: 4 } }))).toEqual([]);
  expect(await forgers.calls(round())).toMatchObject([{ do: 'slashWorker', key }]);
  expect(await forgers.calls(round({ chain: chainWith('Slashed') }))).toEqual([]);
  expect(forgers.accused).toEqual([{ key, isAtStake: false }]);
  await forgers.calls(round({ validators: [] }));
  expect(forgers.accused).toEqual([]);
});

it('a statement that the chain has not accepted is given up', async () => {
  const forgers = new Forgers();
  const [call] = await forgers.calls(round({ statements }));
  const outcomes = [{ call, error: new ChainError('Reverted', 'NoVerdict') } as Outcome];
  expect(await forgers.calls(round({ outcomes }))).toEqual([]);
  expect(forgers.accused).toEqual(atStake);
});

it('an accusation outlasts a restart and a failing endpoint, but not an hour without reports', async () => {
  const forgers = new Forgers();
  const chain = { workers: () => Promise.reject(new ChainError('Behind', 'it lags')) };
  await forgers.calls(round({ chain, recorded: atStake, validators: [] }));
  await forgers.calls(round({ validators: [], now: 60_000 }));
  expect(forgers.accused).toEqual(atStake);
  await forgers.calls(round({ validators: [], now: 3_600_000 }));
  expect(forgers.accused).toEqual([]);
});

it('a deposit is burned in the contract that holds it, whatever the spec has named since', async () => {
  const [earlier, wrong, later] = [address(1), address(2), address(3)];
  const chain: ForgersRound['chain'] = {
    async workers(contract) {
      if (contract === wrong) throw new ChainError('WrongContracts', 'it has no code');
      return chainWith(contract === earlier ? 'Leaving' : 'Withdrawn').workers(contract);
    },
  };
  const forgers = new Forgers();
  const calls = await forgers.calls(round({ chain, statements, contracts: [earlier, wrong, later] }));
  expect(calls).toMatchObject([{ do: 'slashWorker', key, contract: earlier }]);
  expect(forgers.accused).toEqual(atStake);
});
