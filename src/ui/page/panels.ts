/** The parts of a model's card that can be opened. The API key stays in its field, and is sent with each request. */
import type { ShownModel } from '../page-state.ts';
import { askerOf, type Panel } from './ask.ts';
import { el } from './dom.ts';
import { makeEvaluation } from './evaluation.ts';
import { makeRoundMembers } from './round-members.ts';
import { makeTry } from './try-model.ts';
import { makeVersions } from './versions.ts';
import { makeWorkers } from './workers.ts';

export function makePanels(first: ShownModel, showsErrors: boolean): Panel {
  const key = el('input', { type: 'password', autocomplete: 'off' });
  const keyField = el('label', { class: 'key' }, 'API key', key);
  const ask = askerOf(first.name, () => key.value.trim() || undefined);
  const answers = first.code === undefined;
  const hasErrors = answers && !first.isServingOnly && first.task !== 'generation';
  const panels = [
    ...(first.isServingOnly ? [] : [makeVersions(first, showsErrors)]),
    makeRoundMembers(),
    makeWorkers(),
    ...(hasErrors ? [makeEvaluation(first, ask, showsErrors)] : []),
    ...(answers ? [makeTry(first, ask)] : []),
  ];
  return {
    element: el('div', { class: 'panels' }, keyField, ...panels.map(({ element }) => element)),
    show(model) {
      keyField.hidden = model.needsApiKey !== true;
      for (const panel of panels) panel.show(model);
    },
  };
}
