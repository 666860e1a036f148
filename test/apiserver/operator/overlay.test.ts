import { pino } from 'pino';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ConfigMap, Pod, Secret } from '../../../src/lib/kube/index.ts';
import { decodeSignedCharter, memoryCharterStore } from '../../../src/network/membership/index.ts';
import { createOverlay, encodeReport, type Overlay } from '../../../src/network/overlay/index.ts';
import { ValidatorNode } from '../../../src/operator/kinds.ts';
import { has, node, type Stage, setStage } from './stage.ts';

let stage: Stage;
let peer: Overlay | undefined;
beforeEach(async () => {
  stage = await setStage({ createOverlay });
});
afterEach(async () => {
  await peer?.stop();
  await stage.end();
});

/** A loopback address that no other test uses. */
const IP = '127.77.4.1';

it('connects to a real peer at its pod IP, admits it by the charter, and receives its report', async () => {
  stage.kubelet.podIP = () => IP;
  await stage.apply(node('solo'));
  const pod = await stage.until('the pod runs', async () => {
    const found = await stage.get(Pod, 'solo');
    return found?.status?.phase === 'Running' ? found : undefined;
  });
  const args = pod.spec?.containers[0]?.args ?? [];
  const [secret, map] = await Promise.all([
    stage.get(Secret, 'solo-identity'),
    stage.until('there is a charter', () => stage.get(ConfigMap, 'default-charter')),
  ]);
  // Start the peer from the files of its pod, as a validator does.
  peer = createOverlay({
    network: args[args.indexOf('--network') + 1] ?? '',
    authority: args[args.indexOf('--authority') + 1] ?? '',
    identity: Buffer.from(secret?.data?.['identity.key'] ?? '', 'base64'),
    listen: [`/ip4/${IP}/tcp/4001`],
    charters: memoryCharterStore(decodeSignedCharter(Buffer.from(map.binaryData?.['charter.bin'] ?? '', 'base64'))),
    log: pino({ level: 'silent' }),
  });
  await peer.start();
  const connected = peer;
  await stage.until('the operator has dialed', async () => connected.peers().length > 0);
  const report = {
    v: 1 as const,
    node: 'solo',
    charterSeq: 1,
    peers: 1,
    backend: 'wasm',
    disk: { usedBytes: 5, freeBytes: 7 },
    models: [],
    reputation: [],
    held: [],
    problems: [],
  };
  const ready = await stage.until('the validator is Ready', async () => {
    await connected.publish('reports', encodeReport({ ...report, at: Date.now() }));
    const found = await stage.get(ValidatorNode, 'solo');
    return found !== undefined && has(found, 'Ready', 'True') ? found : undefined;
  });
  expect(ready.status).toMatchObject({ backend: 'wasm', peers: 1 });
  const torn = { reason: 'CheckpointFailed', message: 'The checkpoint of model digits cannot be written: EIO' };
  await stage.until('it says CheckpointFailed, and is Ready all the same', async () => {
    await connected.publish('reports', encodeReport({ ...report, at: Date.now(), problems: [torn] }));
    const found = await stage.get(ValidatorNode, 'solo');
    return (
      found !== undefined && has(found, 'Ready', 'True') && has(found, 'Checkpointed', 'False', 'CheckpointFailed')
    );
  });
  const full = { reason: 'VolumeFull', message: 'The volume has 7 bytes left. Enlarge storage.size.' };
  await stage.until('it says VolumeFull', async () => {
    await connected.publish('reports', encodeReport({ ...report, at: Date.now(), problems: [full] }));
    const found = await stage.get(ValidatorNode, 'solo');
    return found !== undefined && has(found, 'Ready', 'False', 'VolumeFull');
  });
});
