/**
 * Tells English texts from others by their words. Pure.
 *
 * A word speaks for another language if it is a frequent word of one, or has a letter that English lacks. Names, codes and emoji do not
 * count. So "Das Paket ist zu spät" has four such words, and "Müller sent AB-12 to the café 🙂" has one, against two English ones.
 */

/** Short texts often have no telling word, so the true share is higher. */
const MIN_OTHER_SHARE = 0.1;
/** English borrows single words. */
const MIN_OTHER_WORDS = 2;
const READ_CHARACTERS = 1000;

const setOf = (...lists: string[]): ReadonlySet<string> => new Set(lists.join(' ').split(' '));

/** Without those that are frequent elsewhere too, such as "a", "in", "is", "no" and "was". */
const ENGLISH = setOf(
  'the and of to for with from at by on it this that you your my we our they he she his her be are were been has have had not but or',
  "what when where why how which who can could would should please about there very just after does did don't can't it's i'm",
);

/** Frequent words that are written in the letters of English, but are not frequent in it. */
const OTHER = setOf(
  // German
  'der die das den dem des und ist sind nicht ich wir sie es ein eine einen einem einer mein meine meinen mit von zu zum zur auf aus bei beim',
  'nach auch aber oder noch nur sehr schon wie wird wurde habe haben kann bitte kein keine sich mir mich im gut schlecht leider wann warum wo',
  // Spanish and Portuguese
  'el la los las de del en que un una por para con se su al lo mi muy pero como este esta estoy tengo puedo quiero hay cuando donde sin bien',
  'um uma em da dos na nao meu minha muito mais foi eu os ao com',
  // French and Italian
  "le les du et est une je nous vous il elle ne pas pour dans sur avec ce cette qui au aux mon ma mes sont c'est j'ai n'est",
  'di che non gli della nel sono ho mio mia molto anche questo questa',
  // Dutch and Scandinavian
  'het een van ik niet dat op te voor zijn mijn maar ook naar geen och og att det jag jeg inte ikke som har til av',
  // Turkish, Polish, Czech, Romanian, Hungarian and Finnish
  've bir bu ile ama daha gibi yok ben benim beni bana neden olarak sonra kadar hala istiyorum ediyorum oldu iyi cok icin degil',
  'nie jest jak czy dla od po jsem ale nu cu pe sunt az egy nem hogy ja ei ole olen mutta',
  // Indonesian
  'yang dan tidak saya ini itu untuk dengan dari bisa sudah ada',
);

/** Scripts without spaces. A word has about two of their characters. */
const UNSPACED = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}]{1,2}/gu;
const WORD = /\p{L}[\p{L}\p{M}'-]*/gu;

/** Without product codes, addresses and paths. */
function wordsOf(text: string): readonly string[] {
  const plain = text
    .slice(0, READ_CHARACTERS)
    .normalize('NFKC')
    .replaceAll('’', "'")
    .replaceAll(/[!-~]+/g, (run) => (/[\d@/_]|\w\.\w/.test(run) ? ' ' : run))
    .replaceAll(UNSPACED, ' $& ');
  // Capitals mark names only among small letters.
  return (/\p{Ll}/u.test(plain) ? plain : plain.toLowerCase()).match(WORD) ?? [];
}

function isInOtherLanguage(text: string): boolean {
  const words = wordsOf(text);
  if (words.some(({ length }) => length > 1) && !words.some((word) => /\p{sc=Latin}/u.test(word))) return true;
  const other = words.filter((word, at) => {
    const small = word.toLowerCase();
    if (word !== small) return at === 0 && OTHER.has(small);
    return OTHER.has(word) || (word.length > 1 && /(?![a-z])\p{L}/u.test(word));
  });
  const english = words.filter((word) => ENGLISH.has(word.toLowerCase()));
  return new Set(other).size >= MIN_OTHER_WORDS && other.length > english.length;
}

/** Whether so many texts are in other languages that a model of English will not do. */
export const hasOtherLanguages = (texts: readonly string[]): boolean =>
  texts.length > 0 && texts.filter(isInOtherLanguage).length >= MIN_OTHER_SHARE * texts.length;
