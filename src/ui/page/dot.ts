/** One validator in the picture. */
import type { ShownNetwork, ShownValidator } from '../page-state.ts';
import { progressIn, validatorMetric } from './describe.ts';
import { set, setText, svg } from './dom.ts';
import type { Layout } from './layout.ts';
import { metricValue } from './metrics.ts';

/** Size: reputation. Tone: accuracy, or the loss of a regression. Shape: health. */
export function drawDot(dot: SVGGElement, validator: ShownValidator, network: ShownNetwork, layout: Layout): void {
  const { health, reputation = 0.5, name } = validator;
  const size = health === 'ready' ? 0.6 + 0.4 * reputation : layout.hasNames ? 0.9 : 1.15;
  const metric = validatorMetric(network);
  const value = progressIn(validator, network)?.[metric];
  const [circle] = dot.children;
  if (circle === undefined) return;
  set(circle, { r: (layout.radius * size).toFixed(1) });
  // Labels are standardised, so always predicting their mean has a loss of 1.
  const quality = metric === 'loss' ? Math.max(0, 1 - (value ?? 1)) : (value ?? 0);
  const tone = Math.round(quality * 20) * 5;
  if (circle instanceof SVGElement && circle.dataset.tone !== String(tone)) {
    circle.dataset.tone = String(tone);
    circle.style.setProperty('--tone', `${tone}%`);
  }
  const texts = layout.hasNames
    ? [
        health === 'troubled' ? '!' : '',
        shortened(name),
        health === 'ready' ? metricValue(metric, value) : wordFor[health],
      ]
    : [];
  while (dot.children.length - 1 > texts.length) dot.lastElementChild?.remove();
  for (const [index, text] of texts.entries()) {
    const present = dot.children[index + 1] ?? dot.appendChild(svg('text', { 'text-anchor': 'middle' }));
    setText(present, text);
    const below = layout.radius + 2;
    set(present, { class: ['mark', 'who', 'value'][index], y: [5, below + 14, below + 29][index] });
  }
}

const wordFor = { ready: '', waiting: 'waiting', stopped: 'stopped', troubled: 'problem' };

/** The end of a name tells validators of a fleet apart. */
const shortened = (name: string): string => (name.length <= 12 ? name : `…${name.slice(-11)}`);

const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');

/** Shows for a moment that a validator has learned something since the last state. */
export function pulse(
  dot: SVGGElement,
  { name, models }: ShownValidator,
  seen: Map<string, number>,
  layout: Layout,
): void {
  const now = models.reduce((sum, { updates }) => sum + updates, 0);
  const before = seen.get(name);
  seen.set(name, now);
  if (before === undefined || now <= before || !layout.hasNames || reducedMotion.matches) return;
  dot.firstElementChild?.animate(
    [
      { strokeWidth: '12px', strokeOpacity: 0.35 },
      { strokeWidth: '0px', strokeOpacity: 0 },
    ],
    {
      duration: 1200,
      easing: 'ease-out',
    },
  );
}
