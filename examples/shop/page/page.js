// The shop in a browser. Nothing here reconnects or repeats a call: the package does that.
import { Service } from 'wamp-service';

const PORTS = [8080, 8090, 8100];
const MAX_LINES = 1000;

const service = new Service({ address: PORTS.map((port) => `ws://${location.hostname}:${port}/ws`) });

service.subscribe('com.shop.news.', (args, _, event) => show('#news', [event.topic, ...args].join(' ')), {
  match: 'prefix',
  resume: true,
  onGap: () => show('#news', 'news may be missing'),
});

service.start();

const actions = {
  async price(item) {
    const cents = await service.call('com.shop.stock.price', [item], { idempotent: true });
    await service.publish('com.shop.news.viewed', [crypto.randomUUID(), item]);
    return `a ${item} costs ${cents} cents`;
  },
  async order(item) {
    const id = crypto.randomUUID();
    const cents = await service.call('com.shop.orders.place', [id, item]);
    return `ordered ${id} for ${cents} cents`;
  },
};

function show(selector, text) {
  const list = document.querySelector(selector);
  list.prepend(Object.assign(document.createElement('li'), { textContent: text }));
  list.children[MAX_LINES]?.remove();
}

/** A stream belongs to one instance and one connection, so it is opened again when it ends. */
async function watchTotals() {
  const status = document.querySelector('#totals');
  for (;;) {
    try {
      for await (const totals of service.stream('com.shop.orders.watch')) status.textContent = `${totals.orders} orders so far`;
    } catch (error) {
      status.textContent = `Reconnecting after ${error.message}`;
    }
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
}

document.querySelector('form').addEventListener('submit', (event) => {
  event.preventDefault();
  actions[event.submitter.value](event.target.choice.value).then(
    (text) => show('#answers', text),
    (error) => show('#answers', `failed: ${error.message}`),
  );
});

watchTotals();
