/**
 * For a page that many people use: asks for a token, and lets them choose a namespace and sign out. The address of the page
 * ends in the namespace.
 */
import { el, setText } from './dom.ts';

export interface Access {
  /** For the top of the page. */
  readonly controls: HTMLElement;
  /** For the place of all other content. */
  readonly form: HTMLElement;
  /** Asks for a token. */
  ask(): void;
  /** Shows the controls. @param how `session` if the viewer can sign out */
  enter(how: string): void;
}

/** @param onSignedIn called when the server has accepted a token */
export function makeAccess(onSignedIn: () => void): Access {
  const present = decodeURIComponent(location.pathname.split('/').at(-2) ?? '');
  const field = (): HTMLInputElement =>
    el('input', { name: 'namespace', value: present, required: true, autocomplete: 'off', spellcheck: 'false' });
  const goTo = (namespace: string): void => location.assign(`../${encodeURIComponent(namespace.trim())}/`);

  const elsewhere = field();
  const choose = el('form', {}, el('label', {}, 'Namespace ', elsewhere), el('button', {}, 'Show'));
  choose.addEventListener('submit', (event) => {
    event.preventDefault();
    goTo(elsewhere.value);
  });
  const leave = el('button', { type: 'button' }, 'Sign out');
  leave.addEventListener('click', async () => {
    await fetch('session', { method: 'DELETE' });
    location.reload();
  });
  const controls = el('div', { class: 'access', hidden: true }, choose, leave);

  const namespace = field();
  const token = el('input', { name: 'token', type: 'password', required: true, autocomplete: 'off' });
  const answer = el('p', { class: 'answer', role: 'alert' });
  const help = el('p', { class: 'hint' }, 'This command makes a token for a service account:');
  const form = el(
    'form',
    { class: 'card sign-in', hidden: true },
    el('label', {}, 'Namespace', namespace),
    el('label', {}, 'Token', token),
    answer,
    el('button', {}, 'Sign in'),
    help,
    el('code', {}, 'kubectl create token NAME'),
  );
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    setText(answer, '');
    const sent = await fetch('session', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ token: token.value }),
    }).catch(() => undefined);
    if (sent?.ok !== true) {
      setText(answer, (await sent?.text()) ?? 'There is no answer. Try again.');
      return;
    }
    token.value = '';
    if (namespace.value.trim() !== present) return goTo(namespace.value);
    form.hidden = true;
    onSignedIn();
  });

  return {
    controls,
    form,
    ask() {
      controls.hidden = true;
      if (!form.hidden) return;
      form.hidden = false;
      token.focus();
    },
    enter(how) {
      controls.hidden = false;
      leave.hidden = how !== 'session';
    },
  };
}
