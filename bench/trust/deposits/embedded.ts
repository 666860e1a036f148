import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PersistentVolumeClaim, Pod } from '../../../src/lib/kube/index.ts';
import { fromHex, type Hex, toHex } from '../../../src/market/chain/index.ts';
import { ValidatorNode } from '../../../src/operator/kinds.ts';
import { condition, eventually, Home } from '../../../test/scenario/cluster.ts';
import { deployForTest, startAnvil, type TestMarket, TOKEN } from '../../../test/unit/market/chain/anvil.ts';

const NODES = ['flock-0', 'flock-1'] as const;
const [FIRST] = NODES;
const KEY = { namespace: 'default', name: FIRST };

const FLEET = `
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata: {name: flock}
spec: {replicas: ${NODES.length}}
`;

const MODEL = `
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: {name: digits}
spec:
  data: {source: {builtin: digits}, classes: 10, scale: "16"}
  architecture: {preset: logistic}
  learning: {waitMilliseconds: 300}
  versions: {everyAge: 150, minimumVoters: 2, keep: 100}
  shards: {replicas: 2}
`;

const networkOf = ({ rpc, deployment, owner }: TestMarket, gas: Uint8Array): string => `
apiVersion: v1
kind: Secret
metadata: {name: gas}
stringData: {account.key: "${toHex(gas)}"}
---
apiVersion: murmuration.dev/v1alpha1
kind: Network
metadata: {name: default}
spec:
  chain:
    rpc: ${rpc}
    chainId: ${deployment.chainId}
    contracts: ${JSON.stringify(deployment.contracts)}
    gasAccount: {secretRef: {name: gas}}
    withdrawalAddress: "${owner.address}"
    slashing: Submit
`;

/** Checks signers with deposits under the real operator, on the embedded cluster. @throws when something is not as it has to be */
export async function runOnEmbedded(progress: (line: string) => void): Promise<void> {
  await using opened = new AsyncDisposableStack();
  const anvil = opened.adopt(await startAnvil({ blockSeconds: 1 }), (one) => one.stop());
  const home = opened.adopt(await Home.make(), (one) => one.remove());
  process.once('SIGINT', () => void opened.disposeAsync().finally(() => process.exit(130)));
  await writeFile(join(home.folder, 'fleet.yaml'), FLEET);
  await home.done('up', '--cluster', 'embedded', '--manifest', join(home.folder, 'fleet.yaml'));
  const stakeOf = async (name: string) => (await home.find(ValidatorNode, name))?.status?.stake;
  const podUid = async () => (await home.find(Pod, FIRST))?.metadata.uid;
  const firstPod = await podUid();

  progress('naming a chain, and depositing with the consents in the status');
  const founders = await Promise.all(NODES.map(async (name) => (await stakeOf(name))?.publicKey ?? ''));
  const market = await deployForTest({ anvil, founders, periodSeconds: 20 });
  await home.apply(networkOf(market, (await market.account(0n)).secret));
  for (const [index, name] of NODES.entries()) {
    const consent = await eventually(`the consent of ${name}`, 120, async () => (await stakeOf(name))?.consent);
    await market.owner.sender.sendAndWait({
      ...{ do: 'deposit', stakeKey: founders[index] ?? '', operator: market.owner.address, amount: 100n * TOKEN },
      ...{ identity: consent.identity as Hex, signature: fromHex(consent.signature as Hex) },
    });
  }
  const areActive = async () =>
    (await Promise.all(NODES.map(stakeOf))).every((one) => one?.deposit?.state === 'Active');
  await eventually('the deposits', 120, areActive);
  progress('certifying versions under the name of the deployment');
  await home.apply(MODEL);
  await certifies(home);
  assert.equal(await podUid(), firstPod, 'the pod was replaced');

  progress('replacing a pod');
  await home.client.delete(Pod, KEY);
  await eventually('another pod', 120, async () => ![undefined, firstPod].includes(await podUid()));
  await certifies(home);

  progress("killing the signers' containers");
  const signers = (await home.processes()).filter(({ words }) => / signer --key /.test(words));
  assert.equal(signers.length, NODES.length);
  for (const { pid } of signers) process.kill(pid, 'SIGKILL');
  await certifies(home);

  progress('deleting a volume');
  await home.client.delete(PersistentVolumeClaim, { ...KEY, name: `${FIRST}-data` });
  await home.client.delete(Pod, KEY);
  const ready = async () => condition(await home.find(ValidatorNode, FIRST), 'Ready');
  await eventually('the signer to stop', 180, async () => (await ready()).reason === 'HistoryGap');
  progress((await ready()).message);
  progress((await home.done('key', 'confirm', FIRST, '--yes')).err);
  await eventually('the validator to be ready', 120, async () => (await ready()).status === 'True');
  await certifies(home);
  assert.ok(await areActive(), 'an honest key was slashed');

  progress('pulling a version, and verifying an answer');
  await home.done('pull', 'digits', '--out', join(home.folder, 'model'));
  const { certificate } = JSON.parse(await readFile(join(home.folder, 'model', 'murmuration.json'), 'utf8'));
  assert.equal(certificate.network, market.network);
  await home.done('predict', 'digits', '--file', 'samples/seven.json', '--verify', '--version', certificate.version);
}

/** Waits for two more certified versions, of which each needs the votes of all. */
async function certifies(home: Home): Promise<void> {
  const ages = new Set<number>();
  await eventually('versions to be certified', 300, async () => {
    const [model] = (await home.status(NODES[1])).models as readonly { certified?: { age: number } }[];
    return ages.add(model?.certified?.age ?? 0).size > 2;
  });
}
