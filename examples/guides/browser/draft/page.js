import { Service } from 'wamp-service';

const token = () => sessionStorage.token;
const service = new Service({ address: `ws://${location.hostname}:8080/ws`, authid: 'page', token });
service.onState((state) => document.querySelector('p')?.replaceChildren(state));

const readDraft = () => document.querySelector('input')?.value;
service.procedure(`user.${sessionStorage.user}.draft`, readDraft, { invoke: 'last' });
service.start();
