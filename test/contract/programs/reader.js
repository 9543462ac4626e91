// This program reads server-sent events with fetch, and prints each. Its arguments are the method and the URL. See ../readers_test.go.
'use strict';

async function main() {
  const [method, url] = process.argv.slice(2);
  const response = await fetch(url, { method });
  if (!response.ok || !response.body) throw new Error(await response.text());
  console.log(JSON.stringify({ event: 'open' }));
  let rest = '';
  for await (const text of response.body.pipeThrough(new TextDecoderStream())) {
    const events = (rest + text).split('\n\n');
    rest = events.pop() ?? '';
    for (const lines of events) {
      // Like many real SSE parsers, these regular expressions also treat U+2028 and U+2029 as line breaks.
      const event = /^event: (.*)$/m.exec(lines)?.[1] ?? 'message';
      const data = /^data: (.*)$/m.exec(lines)?.[1];
      if (data) console.log(JSON.stringify({ event, result: JSON.parse(data) }));
    }
  }
}

void main();
