import { describe, expect, it, onTestFinished } from 'vitest';
import { beginState, fastDigest, readState } from '../../../../../src/ml/learning/audit/start-state.ts';
import { type ClaimedUpdate, createLearner, repeatOffline } from '../../../../../src/ml/learning/index.ts';
import type { Opening } from '../../../../../src/network/audit/index.ts';
import { runCampaign } from '../../../../fault/audits/campaign.ts';
import { auditedSpec, type MachineOptions, machine, tableOf } from '../../../../fault/audits/machine.ts';
import { SPECS } from '../../../../fault/audits/specs.ts';
import { scratch } from '../../data/read-data.ts';
import { DIGITS, digitsSpec, gossip, leastAccuracy } from '../fleet.ts';
import { ticketsCsv, tinyModel } from '../head/tickets.ts';
import { jsonLines, loraSpec, modelFolder, TEXTS } from '../lora/engines.ts';

const KINDS: Record<string, () => MachineOptions> = {
  ...Object.fromEntries(Object.entries(SPECS).map(([name, changes]) => [name, () => ({ spec: auditedSpec(changes) })])),
  'a head': () => ({
    spec: auditedSpec({ architecture: { pretrained: { hub: 'tiny/model' } }, data: { text: ['text'] } }),
    data: ticketsCsv(60),
    base: { cid: 'bert', folder: tinyModel('bert'), cache: scratch },
  }),
  // Its learning rate depends on the size of the fleet.
  LoRA: () => ({
    spec: loraSpec({ learning: { audit: {} } }),
    data: jsonLines(TEXTS),
    base: { cid: 'llama', folder: modelFolder('llama'), cache: scratch },
  }),
};

/** The same update from weights that overflow. */
function overflowing(update: ClaimedUpdate, size: number): ClaimedUpdate {
  const [start, state] = [readState(update.state, size), update.state.slice()];
  start.weights.set(start.weights.map((weight) => (weight < 0 ? -3e38 : 3e38)));
  beginState(start.weights, state).set(start.optimizer);
  return { ...update, state, claim: { ...update.claim, start: fastDigest([state]) } };
}

describe('audits between engines', () => {
  it.each(Object.keys(KINDS))('work with %s, and do not change what the auditor learns', async (kind) => {
    const options = { ...KINDS[kind]!(), cpuMilliseconds: () => 0 };
    const claimant = await machine(options);
    const other = { ...options, validator: 'b', partition: { index: 1, of: 2 } };
    const [auditor, twin] = [await machine(other), await machine(other)];
    onTestFinished(() => {
      for (const { engine } of [claimant, auditor, twin]) engine.dispose();
    });
    for (let round = 0; round < 2; round++) {
      const update = claimant.work();
      expect(update.claim.frame !== undefined).toBe(options.spec!.learning.strategy === 'gossip');
      expect(auditor.engine.repeat(update)).toMatchObject({ verdict: 'right', isChanged: true });
      expect(auditor.engine.repeat(overflowing(update, claimant.compiled.layout.size)).verdict).toBe('wrong');
      twin.update();
      expect(auditor.work().claim.end).toBe(twin.engine.takeClaims()[0]!.end);
      // This ends a round of the strategies with an aggregator.
      for (const { engine } of [claimant, auditor, twin]) engine.message('down');
    }
  });

  it('let a fleet learn the digits', async () => {
    const spec = digitsSpec({ learning: { audit: {} } });
    const engines = [];
    for (let index = 0; index < 3; index++) {
      engines.push((await machine({ spec, data: DIGITS, validator: `${index}`, partition: { index, of: 3 } })).engine);
    }
    expect(gossip(engines, 60)).toBe(0);
    expect(leastAccuracy(engines)).toBeGreaterThan(0.94);
  });

  it('find no evidence against honest validators in a campaign of faults', async () => {
    const { violations, counts } = await runCampaign(1, 10_000);
    expect(violations).toEqual([]);
    for (const what of [
      'right',
      'incomparable',
      'claims not opened',
      'stops after damage',
      'wrong at the first check',
    ]) {
      expect(counts.get(what), what).toBeGreaterThan(0);
    }
  });

  it('repeat offline what a worker has claimed', async () => {
    const files = { model: { uid: 'uid-1', name: 'rows', spec: auditedSpec(), probeSeed: 7 }, data: tableOf(1) };
    const claimant = { validator: 'a', run: 5 };
    // Its part is smaller than a mini-batch.
    const learner = createLearner({ ...files, partition: { index: 2, of: 50 }, audit: claimant, log: () => undefined });
    onTestFinished(() => learner.close());
    await learner.update();
    const [claim] = await learner.takeClaims();
    const state = await learner.openClaim(claim!);
    expect(state).toHaveLength(learner.maxStateBytes);
    const opening = { signed: { commitment: { ...claimant, ...learner.audit } }, claim, state } as Opening;
    expect(await repeatOffline(files, opening)).toMatchObject({ verdict: 'right' });
  });
});
