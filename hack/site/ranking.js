// Ranks the results of the site's search. hooks.py appends this file to the theme's search worker, which exposes Lunr.
//
// The theme searches for prefixes, and Lunr does not stem those, so "retry" would miss "retries". Lunr also scores each
// section alone, which puts a passing mention ahead of the page that is about the word.
'use strict';

// The block scope prevents these names from colliding with the search worker's globals.
{
  /**
   * @typedef {{location: string, title: string, boost?: number}} Section A page's introduction, or a heading with its text.
   * @typedef {Record<string, Record<string, {position: unknown[]}>>} Matches The positions of each term in each field.
   * @typedef {{ref: string, score: number, matchData: {metadata: Matches}}} Result
   * @typedef {{invertedIndex: object, query(build: (query: any) => void): Result[]}} Index
   */

  const lunr = Reflect.get(globalThis, 'lunr');

  // The weights of inexact matches: a term with the same stem as the search word, and a term that only begins with it.
  const SAME_STEM_WEIGHT = 0.8;
  const PREFIX_WEIGHT = 0.3;
  // The weights of a match in a page's title and in a heading. Matches in the text score the logarithm of their number.
  const IN_TITLE = 10;
  const IN_HEADING = 4;
  // The theme multiplies the score of each page's introduction by this factor, even without a match in the title. search undoes that.
  const THEME_BONUS = 2.5;

  /** @type {Map<string, Section>} */
  const sections = new Map();
  addEventListener('message', (message) => {
    for (const section of message.data.data?.docs ?? []) sections.set(section.location, section);
  });

  /** @param {string} location */
  const pageOf = (location) => location.split('#')[0];

  /** Removes hyphens and spaces, so that "log-in", "log in" and "login" are equal. @param {string} word */
  const withoutSeparators = (word) => word.replace(/[- ]/g, '');

  /** @param {string} word */
  const stem = (word) => String(lunr.stemmer(new lunr.Token(word)));

  /** Returns how well a term of the index matches a word, from 0 to 1. @param {string} term @param {string} word */
  const similarity = (term, word) => {
    if (term[0] !== word[0]) return 0;
    if (term === word || term === `${word}s` || `${term}s` === word) return 1;
    if (stem(term) === stem(word)) return SAME_STEM_WEIGHT;
    return term.startsWith(word) ? PREFIX_WEIGHT : 0;
  };

  /** Returns the sections that contain word, with their scores. @param {Index} index @param {string} word */
  const searchWord = (index, word) => {
    /** @param {string} term */
    const weight = (term) => similarity(withoutSeparators(term), withoutSeparators(word));
    /** @param {Result} result */
    const frequency = (result) => Object.entries(result.matchData.metadata)
      .reduce((sum, [term, fields]) => sum + weight(term) * (fields.text?.position.length ?? 0), 0);

    const terms = Object.keys(index.invertedIndex).filter(weight);
    if (terms.length === 0) return [];
    const results = index.query((query) => query.term(terms, { usePipeline: false }));
    /** @type {Map<string, number>} */
    const inPages = new Map();
    for (const result of results) {
      inPages.set(pageOf(result.ref), (inPages.get(pageOf(result.ref)) ?? 0) + frequency(result));
    }
    const rarity = Math.log1p(sections.size / results.length);
    for (const result of results) {
      const matches = result.matchData.metadata;
      const inTitle = Math.max(...Object.keys(matches).map((term) => (matches[term].title ? weight(term) : 0)));
      const brevity = 1 + 1 / (sections.get(result.ref)?.title ?? '').split(' ').length;
      const title = inTitle * brevity * (result.ref.includes('#') ? IN_HEADING : IN_TITLE);
      result.score = rarity * (title + Math.log1p(frequency(result)) + Math.log1p(inPages.get(pageOf(result.ref)) ?? 0));
    }
    return results;
  };

  /** @this {Index} @param {string} query The words, to which the theme has added Lunr's operators. */
  lunr.Index.prototype.search = function search(query) {
    const typed = query.toLowerCase().replace(/[*+]/g, '');
    const words = [...new Set(typed.split(lunr.tokenizer.separator))].filter(lunr.stopWordFilter);
    /** @type {Map<string, Result[]>} */
    const found = new Map();
    for (const word of words) {
      for (const result of searchWord(this, word)) {
        // Mark the word as found. Otherwise the theme would report it as missing if the section has only another form of it.
        for (const part of word.split(/[- ]/)) result.matchData.metadata[part] ??= {};
        found.set(result.ref, [...(found.get(result.ref) ?? []), result]);
      }
    }
    return [...found].map(([ref, results]) => {
      const sum = results.reduce((total, result) => total + result.score, 0);
      const coverage = results.length / words.length;
      const boost = (sections.get(ref)?.boost ?? 1) / (ref.includes('#') ? 1 : THEME_BONUS);
      const metadata = Object.assign({}, ...results.map((result) => result.matchData.metadata));
      return { ref, score: sum * coverage * boost, matchData: { metadata } };
    });
  };
}
