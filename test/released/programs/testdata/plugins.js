const { Service } = require(process.env.PACKAGE);

class App extends Service {
  use(plugin) {
    plugin.install(this);
    return this;
  }
}

new App().use({ install: (app) => app.procedure('com.ping', () => 'pong') }).run();
