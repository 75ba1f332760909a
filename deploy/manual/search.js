// The site's search worker, in place of the theme's. That one reads a query as a formula, so a pasted error finds nothing, and it
// ranks any title with one of the words above the page that has them all. This one ranks sections by BM25 on word stems.

const [SETUP, READY, QUERY, RESULT] = [0, 1, 2, 3]; // the theme's messages
const TITLE_WEIGHT = 4; // occurrences that a word in a section's title counts as
const PAGE_TITLE_WEIGHT = 2;
const TOPIC_WEIGHT = 0.6; // of a word that is in the page's title or file name
const PAIR_WEIGHT = 0.6; // of two words that follow each other in both the query and the text
const NAME_WEIGHT = 3; // of a name such as WRITE_CONFLICT in the query
const ERRORS_PAGE = "docs/errors.html";
const TEASER_LENGTH = 320;
// What pasted errors have in common, and the user's paths.
const ERROR_FRAME = /^\s*skepctl: cannot [^:]*:|\bline \d+(, column \d+)?:|(?<=\s)\/\S+/g;
const STOP_WORDS = new Set(`a an and are as at be by can do does for from how i in into is it its me my of on or s should skep that
  the there this to was what when where which why with you your`.split(/\s+/));
// Words of the field, and the manual's words for the same.
const SYNONYMS = [
  [/\bset(ting)? up\b/gi, ""],
  [/\bhigh availability\b/gi, "failover"],
  [/\btime travel\b/gi, "history"],
  [/\bsmall files\b/gi, "compaction"],
  [/\bmigrat\w+/gi, "moving"],
  [/\bkill\b/gi, "abort"],
  [/\bnight(ly)?\b/gi, "hours"],
  [/\bssl\b/gi, "TLS"],
  [/\bgdpr\b/gi, "erase"],
];

let sections = [];
let averageLength = 0;
const sectionsWith = new Map(); // their number, for each term

function stem(word) {
  if (word.length < 4 || /[\d_]/.test(word)) return word;
  return word
    .replace(/ie[sd]$/, "y")
    .replace(/([^su])s$/, "$1")
    .replace(/^(.{3,})(ing|ed)$|^(.{5,}t)ion$/, "$1$3")
    .replace(/^(.{2,})([^s])\2$/, "$1$2")
    .replace(/^(.{3,})e$/, "$1");
}

const wordsOf = (text) =>
  (text.toLowerCase().replace(/\bback(s|ing)? up\b/g, "backup").match(/\w+/g) ?? []).filter((word) => !STOP_WORDS.has(word));
const pairsOf = (stems) => stems.slice(1).map((next, i) => `${stems[i]} ${next}`);
const withoutTags = (html) => html.replace(/<[^>]*>/g, " ");

// The stems, the pairs of them, and the parts of names with underscores.
function termsOf(html) {
  const stems = wordsOf(withoutTags(html).replace(/&#?\w+;/g, " ")).map(stem);
  const parts = stems.filter((name) => name.includes("_")).flatMap((name) => name.split("_").map(stem));
  return [...stems, ...pairsOf(stems), ...parts];
}

function setUp(docs) {
  const pages = new Map(docs.filter((doc) => !doc.location.includes("#")).map((doc) => [doc.location, doc]));
  sections = docs.map((doc) => {
    const page = pages.get(doc.location.split("#")[0]);
    const text = termsOf(doc.text);
    const counts = new Map();
    const add = (terms, weight) => terms.forEach((term) => counts.set(term, (counts.get(term) ?? 0) + weight));
    add(text, 1);
    add(termsOf(doc.title), TITLE_WEIGHT);
    add(termsOf(page.title), PAGE_TITLE_WEIGHT);
    for (const term of counts.keys()) sectionsWith.set(term, (sectionsWith.get(term) ?? 0) + 1);
    averageLength += text.length / docs.length;
    const topic = new Set(termsOf(`${page.title} ${page.location.replace(/.*\/|\.html/g, "")}`));
    return { doc, page, counts, topic, length: text.length };
  });
}

// The query's terms with their weights. A last word that is still being typed stands for its most common completion.
function weigh(query) {
  const text = SYNONYMS.reduce((rest, [word, ours]) => rest.replace(word, ours), query.replace(ERROR_FRAME, " "));
  const stems = wordsOf(text).map(stem);
  if (stems.length && !sectionsWith.has(stems.at(-1))) {
    const completions = [...sectionsWith].filter(([term]) => term.startsWith(stems.at(-1)) && !term.includes(" "));
    stems.push(...completions.sort((a, b) => b[1] - a[1]).slice(0, 1).map(([term]) => term));
  }
  const rarity = (term) => Math.log(1 + sections.length / (sectionsWith.get(term) ?? Infinity));
  return new Map([
    ...stems.map((term) => [term, rarity(term) * (term.includes("_") ? NAME_WEIGHT : 1)]),
    ...pairsOf(stems).map((pair) => [pair, rarity(pair) * PAIR_WEIGHT]),
  ]);
}

function scoreOf({ doc, counts, topic, length }, weights) {
  const saturation = 1.2 * (0.5 + (0.5 * length) / averageLength);
  let score = 0;
  for (const [term, weight] of weights) {
    const count = counts.get(term) ?? 0;
    score += weight * (count / (count + saturation) + (topic.has(term) ? TOPIC_WEIGHT : 0));
  }
  return score * (doc.boost ?? 1);
}

// A result as the theme shows it: the text from just before the first match, with the matches marked.
function present(doc, score, weights) {
  const terms = {};
  const matches = (word) => weights.has(stem(word.toLowerCase()));
  const marked = (text) =>
    text.replace(/&#?\w+;|\w+/g, (word) => {
      if (!matches(word)) return word;
      terms[word.toLowerCase()] = true;
      return `<mark>${word}</mark>`;
    });
  const text = withoutTags(doc.text);
  const first = [...text.matchAll(/\w+/g)].find(([word]) => matches(word))?.index ?? 0;
  const start = text.lastIndexOf(" ", first - TEASER_LENGTH / 4) + 1;
  const end = text.indexOf(" ", start + TEASER_LENGTH);
  const teaser = marked(end < 0 ? text.slice(start) : `${text.slice(start, end)} …`);
  return { location: doc.location, title: marked(withoutTags(doc.title)), text: `<p>${teaser}</p>`, score, terms };
}

// One list for each page, the best first. The theme wants the page's own entry in each.
function search(query) {
  const weights = weigh(query);
  const found = sections.map((section) => ({ ...section, score: scoreOf(section, weights) })).filter(({ score }) => score > 0);
  // The section that explains an error's reason comes first, however little else of the message it has.
  const reasons = (query.match(/\b[A-Z]+(_[A-Z]+)+\b/g) ?? []).map((reason) => reason.toLowerCase());
  const best = Math.max(...found.map(({ score }) => score));
  for (const section of found) {
    if (section.page.location === ERRORS_PAGE && reasons.some((reason) => section.counts.has(reason))) section.score += best;
  }
  const pages = new Map();
  for (const { doc, page, score } of found.sort((a, b) => b.score - a.score)) {
    if (!pages.has(page)) pages.set(page, []);
    if (pages.get(page).length < 5) pages.get(page).push(present(doc, score, weights));
  }
  return [...pages].map(([page, items]) =>
    items.some(({ location }) => location === page.location) ? items : [...items, present(page, 0, weights)]);
}

addEventListener("message", ({ data: { type, data } }) => {
  if (type === SETUP) {
    setUp(data.docs);
    postMessage({ type: READY });
  } else if (type === QUERY) {
    postMessage({ type: RESULT, data: { items: search(data) } });
  }
});
