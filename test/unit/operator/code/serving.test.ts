import { describe, expect, it } from 'vitest';
import { LABELS, type Runtime } from '../../../../src/api/index.ts';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import { nextPredictors } from '../../../../src/operator/code/predictors.ts';
import { servingRuntimeOf } from '../../../../src/operator/code/serving-runtime.ts';
import { NOW } from '../cluster.ts';
import { four, keeping, version } from '../model/reporting-fleet.ts';
import { codeModel, created, RUNTIME, worldOf } from './objects.ts';

const [OLD, NEW] = ['aaaaaaaaaaaa', 'bbbbbbbbbbbb'];
const OF_OLD = version(5, { data: { digest: OLD } });
const OF_NEW = version(10, { data: { digest: NEW } });
const recorded = (...ids: readonly string[]) => ids.map((id) => ({ id, code: { runtime: 'torch', args: [id] } }));

/** The next predictors, with a star for those that have pods. */
function next(ids: readonly string[], report: Partial<ModelReport>, last = report): readonly string[] {
  const plain = codeModel();
  const model = { ...plain, status: { code: { predictors: recorded(...ids) } } } as typeof plain;
  const all = nextPredictors({ model, learners: four(report, last), now: NOW }, model.spec.code!);
  return all.map(({ id, isRunning }) => `${id}${isRunning ? '*' : ''}`);
}

describe('which code has serving pods', () => {
  it('is code that predicts, while it trains its first version', () => {
    expect(next([], { joinedCode: { id: NEW, predicts: true } })).toEqual([`${NEW}*`]);
    expect(next([], { joinedCode: { id: NEW, predicts: false } })).toEqual([]);
  });

  it('is earlier code for as long as one validator answers with it', () => {
    const moved = keeping([OF_NEW, OF_OLD]);
    expect(next([OLD, NEW], moved, keeping([OF_NEW, OF_OLD], OF_OLD.cid))).toEqual([`${OLD}*`, `${NEW}*`]);
    expect(next([OLD, NEW], moved)).toEqual([OLD, `${NEW}*`]);
  });

  it('is none if the version that is to answer comes from code without predict', () => {
    expect(next([OLD], keeping([OF_NEW, OF_OLD]))).toEqual([OLD]);
  });

  it('is forgotten once no version of it is stored', () => {
    expect(next(['cccccccccccc', OLD, NEW], keeping([OF_NEW, OF_OLD]))).toEqual([OLD, `${NEW}*`]);
  });
});

describe('a serving pod', () => {
  const limits = { memory: '2Gi', 'nvidia.com/gpu': '1' };
  const onGpu = {
    ...RUNTIME,
    queue: { name: 'research' },
    resources: { gpu: 1, limits },
    podTemplate: { spec: { resourceClaims: [{ name: 'gpu' }], containers: [{ name: 'code', resources: { limits } }] } },
  } as unknown as Runtime;

  it('holds no GPU of the training, and waits in no queue', () => {
    const resources = { limits: { memory: '2Gi' } };
    const podTemplate = { spec: { containers: [{ name: 'code', resources }] } };
    expect(servingRuntimeOf(onGpu)).toEqual({ ...RUNTIME, resources, podTemplate });
  });

  it('has the resources that serving asks for', () => {
    const serving = { resources: { limits } } as Runtime['serving'];
    expect(servingRuntimeOf({ ...onGpu, serving } as Runtime).resources).toEqual({ limits });
  });

  it('gets the settings of its own code as they were written, and may be evicted', () => {
    const [pod] = created(worldOf({ model: codeModel({ config: { unit: '$(HOME)' } }), predictor: OLD }));
    const { value } = pod!.spec!.containers[0]!.env!.find(({ name }) => name === 'MURMURATION_CONFIG')!;
    expect([value!.includes('$'), JSON.parse(value!).config]).toEqual([false, { unit: '$(HOME)' }]);
    expect(pod!.metadata.labels).toMatchObject({ [LABELS.servingFor]: 'a', [LABELS.predictor]: OLD });
    expect(Object.keys(pod!.metadata.annotations!).join()).not.toContain('disrupt');
  });
});
