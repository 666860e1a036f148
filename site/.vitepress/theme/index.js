import { useData } from 'vitepress';
import Theme from 'vitepress/theme-without-fonts';
import { h, onMounted, ref, useId, watch } from 'vue';
import './wide.css';

let loaded;

/** Mermaid has megabytes, so only a page with a diagram loads it. */
function loadMermaid() {
  loaded ??= new Promise((onload, onerror) => {
    document.head.append(Object.assign(document.createElement('script'), { src: '/mermaid.js', onload, onerror }));
  });
  return loaded;
}

const MermaidDiagram = {
  props: ['source'],
  setup(props) {
    const { isDark } = useData();
    const [id, svg] = [useId(), ref('')];
    async function draw() {
      await loadMermaid();
      window.mermaid.initialize({
        startOnLoad: false,
        theme: isDark.value ? 'dark' : 'neutral',
        // A diagram that is too wide scrolls. Shrunk to fit, its labels could not be read.
        flowchart: { useMaxWidth: false },
      });
      svg.value = (await window.mermaid.render(`${id}-${isDark.value}`, decodeURIComponent(props.source))).svg;
    }
    onMounted(() => watch(isDark, draw, { immediate: true }));
    return () => h('div', { class: 'diagram', innerHTML: svg.value });
  },
};

export default {
  extends: Theme,
  enhanceApp: ({ app }) => void app.component('MermaidDiagram', MermaidDiagram),
};
