/// <reference lib="dom" />
/// <reference lib="dom.iterable" />
/** Makes and changes elements. Text from the cluster only becomes text nodes and attributes, never markup. */

type Attributes = Readonly<Record<string, string | number | boolean | undefined>>;
export type Child = Node | string | undefined;

const svgNamespace = 'http://www.w3.org/2000/svg';

export function el<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  attributes: Attributes = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[K] {
  return filled(document.createElement(tag), attributes, children);
}

export function svg<K extends keyof SVGElementTagNameMap>(
  tag: K,
  attributes: Attributes = {},
  ...children: readonly Child[]
): SVGElementTagNameMap[K] {
  return filled(document.createElementNS(svgNamespace, tag), attributes, children);
}

function filled<E extends Element>(element: E, attributes: Attributes, children: readonly Child[]): E {
  set(element, attributes);
  element.append(...children.filter((child) => child !== undefined));
  return element;
}

/** Sets attributes that differ. undefined and false remove one, true sets it without a value. */
export function set(element: Element, attributes: Attributes): void {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === undefined || value === false) {
      if (element.hasAttribute(name)) element.removeAttribute(name);
      continue;
    }
    const text = value === true ? '' : String(value);
    if (element.getAttribute(name) !== text) element.setAttribute(name, text);
  }
}

/** Sets the text of an element if it differs, so that screen readers and selections are not disturbed. */
export function setText(element: Element, text: string): void {
  if (element.textContent !== text) element.textContent = text;
}

/** Calls `show` only for values that differ from the last one. */
export function whenChanged<T>(show: (value: T) => void): (value: T) => void {
  let last: string | undefined;
  let lastValue: T | undefined;
  return (value) => {
    if (value === lastValue) return;
    lastValue = value;
    const text = JSON.stringify(value);
    if (text === last) return;
    last = text;
    show(value);
  };
}

/** Keeps one element for each key, in the given order. The focus stays where it is. */
export function syncChildren<T, E extends Element>(
  parent: Element,
  items: readonly T[],
  keyOf: (item: T) => string,
  make: (item: T) => E,
  update: (element: E, item: T) => void,
  made: Map<string, E>,
): void {
  const focused = document.activeElement;
  const wanted = new Set(items.map(keyOf));
  for (const [key, element] of made) {
    if (wanted.has(key)) continue;
    element.remove();
    made.delete(key);
  }
  let next = parent.firstElementChild;
  for (const item of items) {
    const key = keyOf(item);
    const element = made.get(key) ?? make(item);
    made.set(key, element);
    update(element, item);
    if (element === next) next = next.nextElementSibling;
    else parent.insertBefore(element, next);
  }
  // An element that is moved loses the focus.
  if (focused !== document.activeElement && focused instanceof HTMLElement) focused.focus({ preventScroll: true });
}
