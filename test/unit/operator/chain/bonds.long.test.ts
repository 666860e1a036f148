// The operator on the embedded API server, behind the limits of a provider. Its validator is scripted.
import { expect, it, onTestFinished } from 'vitest';
import { API_VERSION, findCondition } from '../../../../src/api/index.ts';
import { Event } from '../../../../src/lib/kube/index.ts';
import { toHex } from '../../../../src/market/chain/index.ts';
import { PIECE_PROTOCOL, pieceProof } from '../../../../src/network/chunks/index.ts';
import { Network } from '../../../../src/operator/kinds.ts';
import { startEmbeddedPlane } from '../../../apiserver/embedded-plane.ts';
import { connect, installKinds } from '../../../apiserver/harness.ts';
import { fleet, setStage } from '../../../apiserver/operator/stage.ts';
import { deployWithHolder } from '../../market/chain/kept-result.ts';
import { provider, startProxy } from '../../market/chain/proxy.ts';

it.each(['0.3.0', undefined] as const)(
  'answers an old challenge, and reports a bond that is at risk or was lost in its absence (contracts of %s)',
  async (release) => {
    const market = await deployWithHolder({ release, periodSeconds: 10 });
    onTestFinished(market.stop);
    const proxy = await startProxy(market.rpc);
    onTestFinished(proxy.stop);
    proxy.reset(provider(market.anvil, { logRange: 10 }));
    const gas = await market.account(0n);
    // The chain's clock stays ahead of the operator's.
    await market.skipPeriods(100);
    await market.challenge(3);
    await market.mine(2100);

    const plane = await startEmbeddedPlane();
    onTestFinished(plane.stop);
    await installKinds(plane);
    const stage = await setStage({}, connect(plane));
    onTestFinished(stage.end);
    const reply = PIECE_PROTOCOL.reply.encode(await pieceProof([market.bytes], 3));
    stage.kubelet.onRunning = ({ metadata }) => {
      const overlay = stage.overlays.of(`${stage.namespace}/default`);
      if (overlay === undefined) return;
      overlay.answer = () => reply;
      overlay.report(metadata.name, { votes: 2 });
    };
    const network = async () => (await stage.get(Network, 'default'))!;
    const untilBonds = (reason: string) =>
      stage.until(
        `BondsSafe has the reason ${reason}`,
        async () => findCondition(await network(), 'BondsSafe')?.reason === reason,
      );
    const untilEvent = (reason: string) =>
      stage.until(`there is an event ${reason}`, async () => {
        const { items } = await stage.client.list(Event, { namespace: stage.namespace });
        return items.some((it) => it.reason === reason);
      });
    await stage.apply(fleet('flock', 1));
    const data = { 'account.key': btoa(toHex(gas.secret)) };
    await stage.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'gas' }, data });
    const { chainId, contracts } = market.deployment;
    const chain = { chainId, contracts, rpc: proxy.rpc, gasAccount: { secretRef: { name: 'gas' } } };
    const follow = (change = {}, annotations = {}) =>
      stage.apply({
        apiVersion: API_VERSION,
        kind: 'Network',
        metadata: { name: 'default', annotations },
        spec: { chain: { ...chain, ...change } },
      });
    await follow();
    await stage.until('the challenge is answered', async () => {
      return (await market.chain.job(1, { at: 'latest' }))?.storage?.holdings[0]?.openChallenges === 0;
    });

    // The validator has no proof for this piece.
    await market.challenge(4);
    await market.skipPeriods(2);
    await untilBonds('ChallengeUnanswered');
    await untilEvent('ChallengeUnanswered');
    await follow({ chainId: chainId + 1 });
    const [, annotation, value] = await stage.until('the Network waits for the end of the storage', async () => {
      const message = findCondition(await network(), 'ChainConnected')?.message ?? '';
      return /paid storage for the jobs 1.*kubectl annotate net default -n \S+ (\S+)=(\S+)/.exec(message) ?? undefined;
    });
    await untilBonds('ChallengeUnanswered');
    await follow({ chainId: chainId + 1 }, { [annotation!]: value });
    await untilEvent('BondsLeftBehind');
    await untilBonds('CannotAnswer');
    await follow();
    await untilBonds('ChallengeUnanswered');

    proxy.reset(provider(market.anvil, { stateAge: 1 }));
    await stage.restart();
    await untilBonds('CannotAnswer');
    await untilEvent('ChainUnsupported');
    await market.owner.sender.sendAndWait({ do: 'forfeit', job: 1, key: market.key, index: 4 });
    await market.skipPeriods(400);
    expect((await market.chain.view()).jobs).toEqual([]);
    proxy.reset(provider(market.anvil));
    await untilBonds('BondLost');
    expect((await network()).status?.chain?.bonds).toEqual({ holdings: 0, openChallenges: 0, recentlyLost: 1 });
    await untilEvent('BondLost');
  },
);
