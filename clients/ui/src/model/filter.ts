/** What a filter can match: free text, and the values of terms such as `node:db-1`. */
export interface Searchable {
  text: string;
  fields?: Record<string, () => (string | undefined)[]>;
}

/** Returns a test for a filter. All of its words must match, in any case. */
export function matcher(filter: string): (item: Searchable) => boolean {
  const terms = filter
    .toLowerCase()
    .split(/\s+/)
    .filter(Boolean)
    .map((word) => ({ word, key: word.slice(0, Math.max(word.indexOf(":"), 0)) }));
  return ({ text, fields = {} }) =>
    terms.every(({ word, key }) => {
      // Image names have colons too, so only known keys select a field.
      if (!Object.hasOwn(fields, key)) return text.toLowerCase().includes(word);
      const wanted = word.slice(key.length + 1);
      return fields[key]?.().some((value) => value?.toLowerCase().includes(wanted));
    });
}
