import { join } from 'node:path';
import { commandsIn } from '../commands.ts';
import { anchorOf } from '../markdown.ts';
import { miniSearch } from '../search.ts';
import { sidebarsOf } from '../sidebar.ts';

/** Makes VitePress read a page as GitHub does. */
function likeGitHub(md) {
  md.core.ruler.push('indented-code', ({ tokens }) => {
    for (const token of tokens) if (token.type === 'code_block') Object.assign(token, { type: 'fence', info: 'text' });
  });
  const { rules } = md.renderer;
  // Vue would evaluate what stands between double braces.
  for (const name of ['text', 'code_inline']) {
    const render = rules[name];
    rules[name] = (...all) => render(...all).replaceAll('{{', '&#123;&#123;');
  }
  const { fence } = rules;
  rules.fence = (tokens, at, ...rest) => {
    const { info, content } = tokens[at];
    if (info === 'mermaid') return `<MermaidDiagram source="${encodeURIComponent(content)}" />`;
    const [html, commands] = [fence(tokens, at, ...rest), commandsIn(content)];
    if (commands === undefined) return html;
    // The button copies all text of the block but that of this class.
    const copied = `<span hidden v-pre>${md.utils.escapeHtml(commands)}</span>`;
    return html.replace('<code', () => `${copied}<code class="vp-copy-ignore"`);
  };
}

export default {
  title: 'Murmuration',
  description: 'Federated learning without a server, as a Kubernetes operator.',
  srcDir: '.work/pages',
  cacheDir: '.work/cache',
  metaChunk: true,
  ignoreDeadLinks: 'localhostLinks',
  // Without an icon, browsers ask for one that does not exist.
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: { html: false, attrs: { disable: true }, anchor: { slugify: anchorOf }, config: likeGitHub },
  vite: { build: { chunkSizeWarningLimit: 4000, reportCompressedSize: false } },
  themeConfig: {
    sidebar: sidebarsOf(join(import.meta.dirname, '../..')),
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true, disableQueryPersistence: true, miniSearch } },
  },
};
