import { describe, expect, it } from 'vitest';
import { fleetState } from '../../../../src/cli/fleet/state.ts';
import { type NextOptions, nextText, resumeText } from '../../../../src/cli/up/next-commands.ts';
import { convergedModel, fleet, now, readyNode, regressionModel } from '../fleet/objects.ts';

const listed = { fleets: [fleet(1, 1)], nodes: [readyNode('flock-0')], models: [convergedModel()], shards: [] };
const situation: NextOptions = {
  reach: { kubeconfig: '/people/kim/.cache/murmuration/kubeconfig-murmuration' },
  cluster: 'kind',
  name: 'murmuration',
  isCheckout: true,
  kubectl: '/usr/bin/kubectl',
  namespace: 'default',
  state: fleetState(listed, now),
  env: { HOME: '/people/kim', PATH: '/bin:/usr/bin' },
};

describe('what comes next', () => {
  it('can be copied: kubeconfig, kubectl, the model and a pod by name', () => {
    const text = nextText(situation).join('\n');
    expect(text).toContain('export KUBECONFIG=~/.cache/murmuration/kubeconfig-murmuration');
    expect(text).toContain('  kubectl get vn,mdl,ms  ');
    expect(text).toContain('predict digits');
    expect(text).toContain('/pods/flock-0:8080/proxy/metrics');
  });

  it('names the kubectl that was built where none is on PATH, and the namespace where it is not the default', () => {
    const text = nextText({ ...situation, kubectl: '/cache/kubectl', namespace: 'vision' }).join('\n');
    expect(text).toContain('  /cache/kubectl get vn,mdl,ms -n vision');
  });

  it('suggests the sample of a digit only for the digits', () => {
    const state = fleetState({ ...listed, models: [regressionModel()] }, now);
    expect(nextText(situation).join('\n')).toContain('predict digits --file samples/seven.json');
    expect(nextText({ ...situation, state }).join('\n')).toContain('predict prices --file FILE');
  });

  it('leaves out what is set or not there', () => {
    const state = fleetState({ ...listed, nodes: [], models: [] }, now);
    const text = nextText({ ...situation, reach: { context: 'prod' }, state }).join('\n');
    expect(text).not.toContain('KUBECONFIG');
    expect(text).not.toContain('predict');
    expect(text).not.toContain('--raw');
  });

  it('without kubectl names none of its commands, and our own find the cluster by themselves', () => {
    const text = nextText({ ...situation, kubectl: undefined, cluster: 'embedded' }).join('\n');
    expect(text).not.toMatch(/kubectl|KUBECONFIG/);
    expect(text).toContain('./murmur top');
    expect(text).toContain('make down');
  });

  it('removes just what was made, whatever it is called and wherever it is', () => {
    const down = (change: Partial<NextOptions>) =>
      /(\S.*\S) +remove/.exec(nextText({ ...situation, ...change }).join('\n'))?.[1];
    expect(down({})).toBe('make down');
    expect(down({ isCheckout: false })).toBe('murmur down');
    expect(down({ isCheckout: false, env: { npm_command: 'exec' } })).toBe('npx murmur down');
    expect(down({ name: 'second' })).toBe('./murmur down --name second');
    expect(down({ cluster: 'current', reach: { context: 'prod' } })).toBe(
      './murmur down --cluster current --context prod',
    );
  });
});

describe('an interrupted up', () => {
  const asked = { cluster: undefined, name: 'murmuration', manifest: '/people/kim/fleet.yaml' };

  it('is continued and removed with the flags that it was started with', () => {
    expect(resumeText(asked, '/people/kim')).toBe(
      'Continue with: murmur up --manifest fleet.yaml. Remove it with: murmur down',
    );
    expect(resumeText({ ...asked, cluster: 'embedded', name: 'second' }, '/people/kim')).toBe(
      'Continue with: murmur up --manifest fleet.yaml --cluster embedded --name second. ' +
        'Remove it with: murmur down --cluster embedded --name second',
    );
    expect(resumeText({ ...asked, cluster: 'current', registry: 'registry.example' }, '/people/kim')).toMatch(
      /--registry registry.example\. Remove .* --cluster current$/,
    );
    expect(resumeText({ ...asked, cluster: 'current', context: 'prod' }, '/people/kim')).toContain(
      'murmur down --manifest fleet.yaml --cluster current --context prod',
    );
  });
});
