import { z } from 'zod';
import type { Chain, ConnectOptions } from './chain.ts';
import { probeChain, probeLogs } from './probe.ts';
import { readOperators } from './read/operators.ts';
import { findProposal, findProposals, idOf } from './read/proposal-search.ts';
import { readProposals } from './read/proposals.ts';
import * as record from './read/records.ts';
import { readSetup } from './read/setup.ts';
import { readUnspent } from './read/spending.ts';
import { readTimelockControl } from './read/timelock.ts';
import { Views } from './read/views.ts';
import { readWorkers } from './read/workers.ts';
import { hexNumber, quantity } from './rpc/blocks.ts';
import { Endpoint } from './rpc/endpoint.ts';
import { contentOf } from './send/requests.ts';
import { JournalSender } from './send/sender.ts';
import { DEFAULT_CEILING, readFees } from './send/transactions.ts';
import { readAllowance, tryCall } from './send/trial.ts';
import { verifyDeployment } from './verify.ts';

/** An upper estimate for an approval and the call that needs it, and for each byte of that call. */
const UNAPPROVED_GAS = 600_000n;
const GAS_PER_BYTE = 50n;

export async function connectChain(options: ConnectOptions): Promise<Chain> {
  const endpoint = new Endpoint(options);
  const setup = await readSetup(endpoint.open(), options.deployment);
  const views = new Views(endpoint, setup, options.onMissingLog);
  const latest = () => views.reader({ at: 'latest' });
  return {
    deployment: setup.deployment,
    view: (how = {}) => views.view(how),
    job: (id, how = {}) => views.job(id, how),
    workers: async (contract, how = {}) => readWorkers((await views.reader(how)).withWorkers(contract), setup, how),

    async probe() {
      await probeChain(endpoint.open(), setup);
      await probeLogs(await latest());
    },

    jobWithSalt: async (buyer, salt) =>
      (await (await latest()).read('jobs', 'idOf', [buyer, salt], record.number)) || undefined,
    verify: async (file) => verifyDeployment(await latest(), setup, file),
    fees: async () => readUnspent(await latest()),
    operatorsOf: async (keys) => readOperators(await latest(), setup, keys),
    timelockControl: async () => readTimelockControl(await latest(), setup),

    async attestation(version, how = {}) {
      const reader = await views.reader(how);
      const block = await reader.read('jobs', 'attestedIn', [version], record.number);
      if (block === 0) return undefined;
      const schema = z.object({ period: record.number, attestation: record.attestation });
      const [first] = await reader.events('jobs', 'Attested', version, block, schema);
      if (first?.attestation.version !== version.toLowerCase())
        throw endpoint.badAnswer('gave the attestation of another version');
      return { ...first.attestation, period: first.period, block };
    },

    async proposals({ at = 'latest', signal, ...search } = {}) {
      const all = await findProposals(await views.reader({ at, signal }), setup, search);
      // After a long search, the endpoint may have dropped the state of its block.
      return readProposals(await views.reader({ at, signal }), all);
    },

    async proposal(which) {
      const reader = await latest();
      const id = typeof which === 'bigint' ? which : idOf(await contentOf(reader, which));
      const created = await findProposal(reader, setup, id);
      return created && (await readProposals(reader, [created]))[0];
    },

    async balances(account) {
      const reader = await latest();
      const [gas, token] = await Promise.all([
        reader.rpc.ask('eth_getBalance', [account, hexNumber(reader.block.number)], quantity),
        reader.read('token', 'balanceOf', [account], record.amount),
      ]);
      return { gas, token };
    },

    allowance: async (account, contract) => readAllowance(await latest(), account, contract),

    async simulate(call, from) {
      const reader = await latest();
      const [trial, { tip }] = await Promise.all([
        tryCall({ reader, setup, from }, call, true),
        readFees(reader.rpc, reader.block, DEFAULT_CEILING),
      ]);
      if (trial.is === 'refused') throw trial.error;
      const bytes = trial.is === 'unapproved' ? BigInt(trial.request.data.length / 2) : 0n;
      const gas = trial.is === 'ready' ? trial.gas : UNAPPROVED_GAS + GAS_PER_BYTE * bytes;
      return { gas, fee: gas * (reader.block.baseFee + tip) };
    },

    sender: (how) => new JournalSender(endpoint, views, setup, how),
  };
}
