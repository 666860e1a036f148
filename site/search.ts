/** Options of MiniSearch. VitePress sends the text of these functions to the browser, so they can use nothing around them. */
export const miniSearch = {
  options: {
    /** Drops the words that every question has, and cuts endings, so that "upgrading" finds "upgrades". */
    processTerm: (term: string): string | null => {
      const word = term.toLowerCase();
      const filler =
        /^(a|an|and|are|be|can|do|does|for|how|i|in|is|it|me|my|of|on|or|our|should|the|to|we|what|when|where|which|why|with|you|your)$/;
      if (filler.test(word)) return null;
      return word.replace(/(?<=.{3})(ing|ed|es|e|(?<!s)s)$/, '');
    },
  },
  searchOptions: {
    prefix: (term: string, at: number, terms: readonly string[]): boolean => term.length > 3 || at === terms.length - 1,
    fuzzy: (term: string): number | false => (term.length > 5 ? 1 : false),
    boost: { title: 4, titles: 2, text: 2 },
    /** Who asks how to do something wants the guide before a list of fields, a measurement or the notes of one release. */
    boostDocument: (id: string): number =>
      /^\/(benchmarks|upgrades|market|reference|repository|architecture)\b/.test(id) ? 0.5 : 1,
  },
};
