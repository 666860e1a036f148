/** What the dots in the picture mean. */
import type { ShownNetwork } from '../page-state.ts';
import { certainPairs, sharers } from './connections.ts';
import { validatorMetric } from './describe.ts';
import { el, svg, whenChanged } from './dom.ts';
import { MAX_IN_RING } from './layout.ts';

interface Shown {
  readonly model: string | undefined;
  readonly metric: 'accuracy' | 'loss';
  readonly states: readonly string[];
  readonly hasLinks: boolean;
  readonly isSharing: boolean;
}

export function makeLegend(): {
  readonly element: HTMLElement;
  readonly show: (network: ShownNetwork, chosen: string | undefined) => void;
} {
  const element = el('ul', { class: 'legend', 'aria-label': 'What the dots mean' });
  const redraw = whenChanged(({ model, metric, states, hasLinks, isSharing }: Shown) => {
    element.replaceChildren(
      ...(model === undefined
        ? []
        : [el('li', {}, scale(), `${metric} of ${model}, from ${metric === 'loss' ? '1 to 0' : '0 to 1'}`)]),
      el('li', {}, sizes(), 'reputation'),
      ...(hasLinks ? [el('li', {}, line(), 'exchange models')] : []),
      ...(isSharing ? [el('li', {}, line('sharing'), 'hold the same shards')] : []),
      ...(states.includes('waiting') ? [el('li', {}, sample('waiting'), 'waiting')] : []),
      ...(states.includes('stopped') ? [el('li', {}, sample('stopped'), 'stopped')] : []),
      ...(states.includes('troubled') ? [el('li', {}, sample('troubled'), 'has a problem')] : []),
    );
  });
  const show = (network: ShownNetwork, chosen: string | undefined): void => {
    const { models, validators } = network;
    redraw({
      model: models[0]?.name,
      metric: validatorMetric(network),
      states: [...new Set(validators.map(({ health }) => health))].sort(),
      hasLinks: validators.length <= MAX_IN_RING && certainPairs(validators).length > 0,
      isSharing: chosen !== undefined && sharers(chosen, models).size > 0,
    });
  };
  return { element, show };
}

const picture = (width: number, ...children: readonly SVGElement[]): SVGElement =>
  svg('svg', { width, height: 16, viewBox: `0 0 ${width} 16`, 'aria-hidden': 'true' }, ...children);

function scale(): SVGElement {
  const dots = [0, 25, 50, 75, 100].map((tone, index) => {
    const dot = svg('circle', { cx: 7 + index * 13, cy: 8, r: 5.5 });
    dot.style.setProperty('--tone', `${tone}%`);
    return svg('g', { class: 'dot ready' }, dot);
  });
  return picture(68, ...dots);
}

const line = (name?: string): SVGElement => picture(22, svg('line', { class: name, x1: 0, x2: 22, y1: 8, y2: 8 }));

const sizes = (): SVGElement =>
  picture(
    34,
    svg(
      'g',
      { class: 'dot ready plain' },
      svg('circle', { cx: 5, cy: 8, r: 3.5 }),
      svg('circle', { cx: 22, cy: 8, r: 6.5 }),
    ),
  );

const sample = (state: string): SVGElement =>
  picture(16, svg('g', { class: `dot ${state}` }, svg('circle', { cx: 8, cy: 8, r: 5.5 })));
