// A market with one validator, whose owner hires workers.
import {
  type Address,
  addressOfKey,
  type Call,
  deployWorkers,
  modelDigest,
  signEnlistment,
  workerKey,
} from '../../../../src/market/chain/index.ts';
import { generateIdentity, parseIdentity, type WorkerPlace } from '../../../../src/network/membership/index.ts';
import { generateStakeKey, StakeKey } from '../../../../src/network/trust/index.ts';
import { deployForTest, type TestAccount, TOKEN } from './anvil.ts';
import { aHash } from './calls.ts';

export type Hiring = Awaited<ReturnType<typeof hiringMarket>>;

/** The Model `digits` is on offer, at a price of one token. */
export async function hiringMarket(release?: '0.3.0') {
  const validator = new StakeKey(generateStakeKey());
  const market = await deployForTest({ founders: [validator], release });
  const { rpc, owner, deployment } = market;
  const { chainId, contracts } = deployment;
  const workers = deployment.workers ?? (await deployWorkers({ rpc, account: owner.secret, stakes: contracts.stakes }));
  const { contract } = workers;
  const place: WorkerPlace = {
    ...{ network: 'default/default', model: 'digits', modelUid: 'uid', addresses: ['/ip4/127.0.0.1/tcp/1'] },
    hosts: [(await generateIdentity()).peerId],
  };
  const model = modelDigest(place.modelUid);
  const send = (call: Call) => owner.sender.sendAndWait(call);
  const offer = (change: Partial<WorkerPlace> = {}, price = TOKEN): Call => ({
    ...{ do: 'offerWork', contract, key: addressOfKey(validator.publicKey), price, budget: 50n * TOKEN },
    place: { ...place, ...change },
  });
  await market.deposit(validator);
  await send(offer());
  await market.skipPeriods(1);
  return {
    ...{ ...market, file: { ...deployment, workers }, contract, place, model, send, offer },

    async enlist({ address, sender }: TestAccount) {
      const { key, peerId } = await generateIdentity();
      const proof = await signEnlistment({ chainId, contract, model, owner: address }, parseIdentity(key));
      const call: Call = { do: 'enlist', contract, model, price: TOKEN, amount: 100n * TOKEN, peerId, proof };
      await sender.sendAndWait(call);
      return { key: workerKey(peerId, address), peerId, call };
    },

    /** The calls that accept a verdict, and apply it. */
    async convict(key: Address): Promise<{ settle: Call; slash: Call }> {
      const period = (await market.skipPeriods(1)) - 1;
      const verdicts = [{ key, offence: 'FalseClaim', evidence: aHash() }] as const;
      const certified = await market.certify([validator], { period, verdicts });
      const { statement } = certified;
      return { settle: { do: 'settle', certified }, slash: { do: 'slashWorker', contract, key, statement } };
    },
  };
}
