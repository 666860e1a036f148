import { pino } from 'pino';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ValidatorNodeStatus } from '../../../../src/api/index.ts';
import type { SignerRefusal, Vote } from '../../../../src/network/trust/index.ts';
import { signerServer } from '../../../../src/network/trust/index.ts';
import { operatorMetrics } from '../../../../src/operator/context/metrics.ts';
import type { ValidatorNode } from '../../../../src/operator/kinds.ts';
import { createValidatorMetrics } from '../../../../src/validator/context/metrics.ts';
import { MeteredSigner } from '../../../../src/validator/versions/metered-signer.ts';
import { Stand } from '../../ml/serving/fixtures.ts';
import { nodeOf } from '../../operator/cluster.ts';

/** Lines of one metric, without its name and the labels of its object. */
const linesOf = (text: string, name: string): readonly string[] =>
  text.split('\n').flatMap((line) => (line.startsWith(name) ? [line.slice(name.length)] : []));

describe('the metrics of the operator say of a validator', () => {
  const node = nodeOf('flock-0', { network: 'default', stake: { amount: 1 } }) as unknown as ValidatorNode;
  const judged = (status: 'True' | 'False', reason: string): ValidatorNodeStatus => ({
    conditions: ['Ready', 'PodReady', 'Reconciling'].map((type) => ({
      type,
      status,
      reason,
      message: '',
      lastTransitionTime: '',
    })),
    version: '0.1.0',
    backend: 'wasm',
  });
  const metrics = operatorMetrics();
  const tell = async (status: ValidatorNodeStatus, name: string) => {
    metrics.observeNode(node, status);
    return linesOf(await metrics.registry.metrics(), name).map((line) => line.replace(/^.*?flock-0",/, ''));
  };

  it('why it is not ready, until it is', async () => {
    const unmet = 'murmuration_validator_unmet_condition';
    expect(await tell(judged('False', 'VolumeFull'), unmet)).toEqual([
      'condition="Ready",reason="VolumeFull"} 1',
      'condition="PodReady",reason="VolumeFull"} 1',
    ]);
    expect(await tell(judged('False', 'NoPeers'), unmet)).toHaveLength(2);
    expect(await tell(judged('True', 'Reconciled'), unmet)).toEqual([]);
  });

  it('which release and backend it runs, and nothing once it is deleted', async () => {
    const info = 'murmuration_validator_info';
    const now = { ...judged('True', 'Reconciled'), version: '0.2.0', nodeName: 'm1' };
    expect(await tell(now, info)).toEqual(['version="0.2.0",backend="wasm",machine="m1"} 1']);
    metrics.forgetNode('garden', 'default', 'flock-0');
    expect(linesOf(await metrics.registry.metrics(), info)).toEqual([]);
  });
});

describe('the metrics of a validator say', () => {
  it('whether the signer refused, or did not answer', async () => {
    const server = signerServer({
      signing: () => ({ waiting: 'the key is not there yet' }),
      log: pino({ level: 'silent' }),
    });
    const socket = `/tmp/signer-${process.pid}-${Date.now()}.sock`;
    const outcomes: string[] = [];
    const signer = new MeteredSigner({ socket }, (outcome) => outcomes.push(outcome));
    onTestFinished(async () => {
      await signer.close();
      await server.close();
    });
    const vote: Vote = {
      v: 1,
      network: 'garden/default',
      model: 'digits',
      age: 100,
      version: 'bafyreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy',
      voter: 'a'.repeat(64),
    };
    await expect(signer.sign(vote)).rejects.toThrow('no valid answer');
    await server.listen({ path: socket });
    await expect(signer.sign(vote)).rejects.toThrow('not there yet');
    expect(outcomes).toEqual(['SignerUnavailable', 'NotReady' satisfies SignerRefusal]);
  });

  it('how long certification takes, from the first proposal on', async () => {
    const { registry, certification } = createValidatorMetrics();
    certification.proposed('uid', 100, 1_000);
    certification.proposed('uid', 100, 3_000);
    certification.proposed('uid', 200, 4_000);
    certification.certified('uid', 100, 'digits', 5_000);
    certification.certified('uid', 100, 'digits', 9_000);
    certification.certified('uid', 300, 'digits', 9_000);
    certification.certified('uid', 200, 'digits', 9_000); // too late to count
    certification.proposed('deleted', 100, 1_000);
    certification.forget('deleted');
    certification.certified('deleted', 100, 'digits', 9_000);
    const text = await registry.metrics();
    expect(linesOf(text, 'murmuration_certification_seconds_sum')).toEqual(['{model="digits"} 4']);
    expect(linesOf(text, 'murmuration_certification_seconds_count')).toEqual(['{model="digits"} 1']);
  });

  it('how many predictions fail, without a series for each name that clients make up', async () => {
    const { registry, predictionSeconds } = createValidatorMetrics();
    const { http } = new Stand().http({
      predicted: (model, code, seconds) => predictionSeconds.observe({ model, code }, seconds),
    });
    const ask = (url: string, payload: object) => http.inject({ method: 'POST', url, payload });
    await ask('/v1/models/digits:predict', { instances: [[1]] });
    await ask('/v1/models/digits/versions/1:predict', { instances: [[1]] });
    await ask('/v1/models/digits:predict', {});
    await ask('/v1/models/made-up:predict', { instances: [[1]] });
    const counts = linesOf(await registry.metrics(), 'murmuration_prediction_seconds_count');
    expect(counts).toEqual([
      '{model="digits",code="200"} 2',
      '{model="digits",code="400"} 1',
      '{model="",code="404"} 1',
    ]);
  });
});
