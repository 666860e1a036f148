/** The picture of a network: a dot for each validator. The arrow keys choose one, as in a slider. */
import type { ShownNetwork } from '../page-state.ts';
import { certainPairs, sharers } from './connections.ts';
import { describe } from './describe.ts';
import { el, set, setText, svg, syncChildren } from './dom.ts';
import { drawDot, pulse } from './dot.ts';
import { type Layout, layoutOf, MAX_IN_RING, nearest } from './layout.ts';

export interface Flock {
  readonly element: HTMLElement;
  show(network: ShownNetwork, chosen: string | undefined): void;
}

const steps: Readonly<Record<string, number>> = {
  ArrowRight: 1,
  ArrowUp: 1,
  ArrowLeft: -1,
  ArrowDown: -1,
  PageUp: 10,
  PageDown: -10,
};

/** @param choose called with the name of the validator that the viewer has chosen, or undefined for none */
export function makeFlock(choose: (name: string | undefined) => void): Flock {
  const lines = svg('g', { class: 'links' });
  const dots = svg('g');
  const label = svg('text', { class: 'label', 'text-anchor': 'middle' });
  const picture = svg('svg', { 'aria-hidden': 'true' }, lines, dots, label);
  const element = el('div', { class: 'flock', role: 'slider', tabindex: 0 }, picture);
  const made = new Map<string, SVGGElement>();
  const updates = new Map<string, number>();
  let network: ShownNetwork = { name: '', validators: [], models: [], fleets: [] };
  let chosen: string | undefined;
  let hovered: number | undefined;
  let layout: Layout = layoutOf(0, 1);
  let width = 0;

  const chosenIndex = (): number => network.validators.findIndex(({ name }) => name === chosen);

  const drawLinks = (): void => {
    const { validators, models } = network;
    const parts: string[] = [];
    const line = (a: number, b: number): void => {
      const [from, to] = [layout.places[a], layout.places[b]];
      if (from === undefined || to === undefined) return;
      parts.push(`M${from.x.toFixed(1)} ${from.y.toFixed(1)}L${to.x.toFixed(1)} ${to.y.toFixed(1)}`);
    };
    const pairs = validators.length <= MAX_IN_RING ? certainPairs(validators) : [];
    for (const [a, b] of pairs) line(a, b);
    const all = parts.splice(0).join('');
    const index = chosenIndex();
    if (index >= 0 && chosen !== undefined) {
      const near = sharers(chosen, models);
      for (const [other, { name }] of validators.entries()) if (near.has(name)) line(index, other);
    }
    lines.replaceChildren(svg('path', { d: all }), svg('path', { class: 'sharing', d: parts.join('') }));
  };

  const drawLabel = (): void => {
    const index = hovered ?? chosenIndex();
    const [validator, place] = [network.validators[index], layout.places[index]];
    const isShown = !layout.hasNames && validator !== undefined && place !== undefined;
    setText(label, isShown ? validator.name : '');
    if (!isShown) return;
    const half = validator.name.length * 3.8 + 4;
    set(label, {
      x: Math.min(width - half, Math.max(half, place.x)).toFixed(1),
      y: (place.y < 34 ? place.y + layout.radius + 18 : place.y - layout.radius - 8).toFixed(1),
    });
  };

  const draw = (): void => {
    const { validators } = network;
    layout = layoutOf(validators.length, width);
    set(picture, { width, height: layout.height, viewBox: `0 0 ${width} ${layout.height}` });
    const places = new Map(validators.map(({ name }, index) => [name, layout.places[index] ?? { x: 0, y: 0 }]));
    syncChildren(
      dots,
      validators,
      ({ name }) => name,
      () => svg('g', {}, svg('circle')),
      (dot, validator) => {
        const { x, y } = places.get(validator.name) ?? { x: 0, y: 0 };
        set(dot, {
          class: `dot ${validator.health}${validator.name === chosen ? ' chosen' : ''}`,
          transform: `translate(${x.toFixed(1)} ${y.toFixed(1)})`,
        });
        drawDot(dot, validator, network, layout);
        pulse(dot, validator, updates, layout);
      },
      made,
    );
    drawLinks();
    drawLabel();
  };

  const describeChoice = (): void => {
    const index = chosenIndex();
    const validator = network.validators[index];
    set(element, {
      'aria-label': `Validators of network ${network.name}. The arrow keys choose one`,
      'aria-valuemin': 0,
      'aria-valuemax': network.validators.length,
      'aria-valuenow': index + 1,
      'aria-valuetext': validator === undefined ? 'none chosen' : describe(validator, network),
    });
  };

  element.addEventListener('keydown', (event) => {
    const { validators } = network;
    const step = steps[event.key];
    const index = chosenIndex();
    let next: number | undefined;
    if (step !== undefined) next = Math.min(validators.length - 1, Math.max(0, index + step));
    if (event.key === 'Home') next = 0;
    if (event.key === 'End') next = validators.length - 1;
    if (next === undefined && event.key !== 'Escape') return;
    event.preventDefault();
    choose(next === undefined ? undefined : validators[next]?.name);
  });
  const under = ({ clientX, clientY }: MouseEvent): number | undefined => {
    const box = picture.getBoundingClientRect();
    return nearest(layout, { x: clientX - box.left, y: clientY - box.top });
  };
  element.addEventListener('click', (event) => {
    const name = network.validators[under(event) ?? -1]?.name;
    choose(name === chosen ? undefined : name);
  });
  const hover = (index: number | undefined): void => {
    if (index === hovered) return;
    hovered = index;
    element.classList.toggle('pointing', index !== undefined);
    drawLabel();
  };
  element.addEventListener('pointermove', (event) => hover(under(event)));
  element.addEventListener('pointerleave', () => hover(undefined));
  new ResizeObserver(() => {
    const now = Math.floor(element.clientWidth);
    if (now === width || now === 0) return;
    width = now;
    draw();
  }).observe(element);

  return {
    element,
    show: (next, name) => {
      const isNew = next !== network;
      if (chosen !== undefined) made.get(chosen)?.classList.remove('chosen');
      network = next;
      chosen = name;
      if (width > 0 && isNew) draw();
      // With a thousand validators, drawing all of them for each choice would be felt.
      if (name !== undefined) made.get(name)?.classList.add('chosen');
      if (width > 0 && !isNew) {
        drawLinks();
        drawLabel();
      }
      describeChoice();
    },
  };
}
