// Uses of the types that 0.12.0 has added, and of names that later releases have a meaning for.
import { Service, identityOf, type Kwargs, type ServiceOptions, type SessionIdentity } from 'wamp-service';

const options: ServiceOptions = { authextra: { model: 'T-1', floors: [1, 2] }, proxy: 'http://proxy.invalid:3128' };
export const proxy: string | undefined = options.proxy;
export const sent: Kwargs | undefined = options.authextra;

const service = new Service<{ 'com.example.greet': (name: string) => string }>(options);
const guest: SessionIdentity = { authid: 'guest', authrole: 'anonymous', authextra: {} };
const identity = identityOf(service) ?? guest;
export const granted: [string, string, number] = [identity.authid, identity.authrole, identity.authextra.interval];

class Report extends Service {
  headers = ['date', 'amount'];
  custom = true;
}
export const own: SessionIdentity | undefined = identityOf(new Report({ proxy: '' }));
