// The shop in a browser. Nothing here reconnects or repeats a call: the package does that.
import { Service } from 'wamp-service';

const PORTS = [8080, 8090, 8100];
const MAX_LINES = 1000;

const address = PORTS.map((port) => `ws://${location.hostname}:${port}/ws`);
const service = new Service({ address });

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

/** The call has no arguments. The callee learns the customer's company from the routers, as an attribute of the log-in. */
async function discount(authid, ticket) {
  const account = new Service({ address, authid, token: () => ticket });
  const refused = new Promise((_, reject) => account.onState((state, refusal) => state === 'refused' && reject(new Error(refusal))));
  account.start();
  try {
    const { tenant, percent } = await Promise.race([account.call('com.shop.front.discount'), refused]);
    return `${authid} of ${tenant} gets ${percent} % off`;
  } finally {
    account.stop();
  }
}

function answer(promise) {
  promise.then((text) => show('#answers', text), (error) => show('#answers', `failed: ${error.message}`));
}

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

document.querySelector('#items').addEventListener('submit', (event) => {
  event.preventDefault();
  answer(actions[event.submitter.value](event.target.choice.value));
});

document.querySelector('#account').addEventListener('submit', (event) => {
  event.preventDefault();
  answer(discount(event.target.customer.value, event.target.ticket.value));
});

watchTotals();
