import {
  ChainSpec,
  findCondition,
  MIN_DEPOSIT_PRICES,
  MODEL_CONDITIONS,
  type Model,
  ModelSpec,
  type ModelWorkers,
  REASONS,
  ROWS_PER_PRICE,
  withValue,
} from '../../../../api/index.ts';
import { chooseModel } from '../../../../client/cluster/choose.ts';
import { type Connection, withConnection } from '../../../../client/cluster/connection.ts';
import { listedKinds } from '../../../../client/cluster/list.ts';
import { failed, usageError } from '../../../../client/errors.ts';
import { duration } from '../../../../client/numbers.ts';
import { quoted } from '../../../../client/repeated-flags.ts';
import { deepEqual, defined } from '../../../../lib/base/index.ts';
import { type ChainView, deploymentOf, formatAmount } from '../../../../market/chain/index.ts';
import { readTokens, tokens } from '../../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../../chain/connect.ts';
import { readDeployment } from '../../../chain/deployment-file.ts';
import { chainOfNetwork } from '../../../chain/network-chain.ts';
import { agree, type Rows } from '../../../chain/transact.ts';
import type { Io } from '../../../io.ts';
import { changeSpec } from '../../../network/joint-network.ts';
import { printJson } from '../../../render/json.ts';
import { awaitModel, setWorkers } from '../../../worker/entries.ts';
import { checkAddress, disclosureOf, type OptInFlags, workersFor } from '../../../worker/opt-in.ts';

export interface WorkerHireFlags extends ChainFlags, OptInFlags {
  readonly model: string;
  readonly chain: string;
  readonly price?: string;
  readonly budget?: string;
  readonly yes?: boolean;
  /** Milliseconds. */
  readonly timeout: number;
}

type Terms = NonNullable<ChainSpec['workers']>;

/** A problem in the status may be that of the terms before, until the operator has read the chain again. */
const STALE_MS = 40_000;

/** Sets `spec.chain.workers` and `admit: Enlisted`, and waits for the offer. It can be repeated. */
export async function workerHire(flags: WorkerHireFlags, io: Io): Promise<void> {
  checkAddress(flags.address);
  const file = await readDeployment(flags.chain, io);
  const contract = file.workers?.contract;
  if (contract === undefined)
    throw failed(
      `${flags.chain} has no contract for workers.`,
      `Add one: murmur chain deploy-workers ${quoted(flags.chain)}`,
    );
  // The gas account will let this contract take its tokens.
  const view = await withChain(flags, io, ({ chain }) =>
    chain.verify(file).then(() => chain.workers(contract, { at: 'latest' })),
  );
  await withConnection(flags, io, async (connection) => {
    const { items: models } = await connection.client.list(listedKinds.models, { namespace: connection.namespace });
    const model = chooseModel({ models }, flags.model, connection);
    const { network, spec, deployment } = await chainOfNetwork(connection, model.spec.network);
    const { name } = network.metadata;
    if (network.spec.owner !== undefined)
      throw failed('A joint network cannot hire workers.', 'Invite them with murmur worker invite.');
    if (!deepEqual(deployment, deploymentOf(file)))
      throw failed(
        `Network ${name} uses another deployment than ${flags.chain}.`,
        'Give the file of its deployment to --chain.',
      );
    const workers = enlisting(model, flags, connection);
    const { price, budget, terms } = termsOf(flags, spec, contract, view.token);
    const rows: Rows = [
      ['price', `${tokens(price, view.token)} for ${ROWS_PER_PRICE} rows`],
      [
        'budget',
        `${tokens(budget, view.token)} every ${duration(view.periodSeconds * 1000)}, for all Models of network ${name}`,
      ],
      ['deposit', `at least ${tokens(MIN_DEPOSIT_PRICES * price, view.token)}`],
      ['paid from', `the gas account ${network.status?.chain?.gasAccount?.address ?? ''}`],
    ];
    const warnings = [
      `This makes the data public, since anybody can enlist. ${disclosureOf(model)}`,
      'A deposit deters laziness, not sabotage: a backdoor can pass all checks.',
      ...(Number(terms.price) > Number(spec.workers?.price)
        ? ['Workers whose deposits are now too small get no more tasks.']
        : []),
    ];
    await agree({ title: `Hire strangers for Model ${flags.model}`, rows, warnings }, flags.yes, io);
    await changeSpec(connection, name, () => ({ chain: { workers: terms } }));
    await admit(connection, model, workers, flags, io);
    const isOpen = await awaitOffer(connection, model, terms, flags, io);
    if (flags.output === 'json') return printJson(io.out, 'WorkersHired', { model: flags.model, ...terms, isOpen });
    io.out.write(
      isOpen
        ? `The offer is on the chain. Publish ${flags.chain}.\nNext, for a lender:  murmur worker enlist ${flags.model} --chain ${quoted(flags.chain)} --wallet FILE --out work.json\n`
        : `No offer is open, since ${budget === 0n ? 'the budget is 0' : 'training has ended'}. Earlier work is still paid.\n`,
    );
  });
}

function enlisting(model: Model, flags: WorkerHireFlags, { embedded }: Connection): ModelWorkers {
  const exposed = workersFor(model, { ...flags, enable: true }, embedded !== undefined);
  const workers: ModelWorkers = { ...exposed, ...defined({ address: flags.address }), admit: 'Enlisted' };
  const { error } = ModelSpec.safeParse(withValue(model.spec, 'learning.workers', workers));
  if (error === undefined) return workers;
  throw failed(`Model ${flags.model} cannot hire workers.`, error.issues.map(({ message }) => message).join(' '));
}

function termsOf(flags: WorkerHireFlags, spec: ChainSpec, contract: string, token: ChainView['token']) {
  const read = (name: 'price' | 'budget'): bigint => {
    const text = flags[name] ?? spec.workers?.[name];
    if (text === undefined)
      throw usageError(`The first offer needs a ${name}.`, `Add --${name} with a number of tokens.`);
    return readTokens(`--${name}`, text, token);
  };
  const [price, budget] = [read('price'), read('budget')];
  if (price < ROWS_PER_PRICE)
    throw usageError('--price pays nothing for a row.', `Offer at least ${tokens(BigInt(ROWS_PER_PRICE), token)}.`);
  const terms = { contract, price: formatAmount(price, token.decimals), budget: formatAmount(budget, token.decimals) };
  const { error } = ChainSpec.safeParse({ ...spec, workers: terms });
  if (error !== undefined) throw usageError('The terms are not valid.', error.issues[0]?.message);
  return { price, budget, terms };
}

async function admit(
  connection: Connection,
  model: Model,
  workers: ModelWorkers,
  { timeout }: WorkerHireFlags,
  io: Io,
): Promise<void> {
  await setWorkers(connection, model, workers, io);
  if (connection.embedded === undefined || workers.address !== undefined) return;
  const find = ({ status }: Model) => status?.workers?.nodePort;
  const port = await awaitModel(connection, model, { what: 'open a port for workers', timeout, find }, io);
  await setWorkers(connection, model, { ...workers, address: `127.0.0.1:${port}` }, io);
}

/** @returns whether an offer is open */
function awaitOffer(
  connection: Connection,
  model: Model,
  terms: Terms,
  { timeout }: WorkerHireFlags,
  io: Io,
): Promise<boolean> {
  const since = io.now();
  io.note('Waiting until the terms are in a finalized block. The operator goes on if you stop this.');
  const find = (now: Model): boolean | undefined => {
    const ready = findCondition(now, MODEL_CONDITIONS.WorkersReady);
    const isPending = ready?.reason === REASONS.Pending || ready?.reason === REASONS.OfferPending;
    if (ready?.status === 'False' && !isPending && io.now() - since > STALE_MS)
      throw failed('The terms are set, but workers cannot be hired yet.', ready.message);
    const { price, budget } = now.status?.workers?.pay ?? {};
    if (ready?.status !== 'True' || budget !== terms.budget) return undefined;
    if (price === undefined) return false;
    return (budget !== '0' && price === terms.price) || undefined;
  };
  return awaitModel(connection, model, { what: 'publish the offer', timeout, find }, io);
}
