import { Template } from '@huggingface/jinja';
import { describe, expect, it } from 'vitest';
import { limitedTemplate } from '../../../../src/ml/pretrained/decoder/limited-template.ts';

const messages = Array.from({ length: 1000 }, (_, at) => ({ role: 'user', content: ` message\n${at} `.repeat(10) }));
const variables = { messages, text: 'a\n'.repeat(20_000) };
const repeated = (start: string, next: string) =>
  `{% set n = namespace(x=${start}) %}{% for i in range(60) %}{% set n.x = ${next} %}{% endfor %}{{ n.x | tojson }}`;

describe('a limited template', () => {
  it('renders a long conversation as the library does', async () => {
    const source = `{% for m in messages[1:] %}{% if messages[loop.index0].role == 'user' and messages | length > 1 %}
      {{ m.content.replace('\n', ' ') | trim | replace('m', 'M') | indent(width=2) }}{% endif %}{% endfor %}
      {{ messages[0] | tojson(indent=2) }} {{ range(5, 0, -2) | join(', ') }} {{ range(2) }} {{ strftime_now('%%') }} {{ True }}`;
    expect((await limitedTemplate(source, 60_000))(variables)).toBe(new Template(source).render(variables));
  });

  it.each([
    ['a huge range', '{{ range(10000000000) }}', /too much memory/],
    ['nested loops', '{% set r = range(999) %}{% for a in r %}{% for b in r %}{% endfor %}{% endfor %}', /many steps/],
    ['a text that doubles', repeated("'a'", 'n.x + n.x'), /characters/],
    ['a list that doubles', repeated('[1]', 'n.x + n.x'), /too much memory/],
    ['a list that holds another twice', repeated('[1]', '[n.x, n.x]'), /too much memory/],
    ['a value that holds itself', repeated('1', 'n'), /too deeply/],
    ['a long output', `{% for a in range(2000) %}${'a'.repeat(1000)}{% endfor %}`, /characters/],
    ['join', '{{ text | join(text) }}', /too much memory/],
    ['the filter replace', "{{ text | replace('a', text) }}", /too much memory/],
    ['the method replace', "{% set f = text['rep' + 'lace'] %}{{ f('a', text) }}", /too much memory/],
    ['indent', '{% filter indent(width=100000) %}{{ text }}{% endfilter %}', /too much memory/],
    ['tojson', '{{ messages | tojson(indent=100000) }}', /too much memory/],
    ['a repeated text', "{{ 'a' * 1000000000 }}", /operator/],
    ['endless recursion', '{% macro f() %}{{ f() }}{% endmacro %}{{ f() }}', /call stack/],
    ['a huge source', 'a'.repeat(200_000), /characters/],
  ])('refuses %s', async (_, source, message) => {
    const render = await limitedTemplate(source, 60_000);
    expect(() => render(variables)).toThrow(message);
  });

  it('is interrupted when its time is up', async () => {
    const render = await limitedTemplate('{{ wait() }}', 20);
    const end = performance.now() + 60_000;
    const wait = (): void => {
      while (performance.now() < end);
    };
    expect(() => render({ wait })).toThrow(/timed out/);
  });

  it('is not blamed for time in which its thread does not run', async () => {
    const render = await limitedTemplate('{% set result = wait() %}done', 500);
    const pauses = [60_000];
    const wait = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauses.pop() ?? 0);
    expect(render({ wait })).toBe('done');
  });
});
