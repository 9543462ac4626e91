// 0.11.0 has added no types. Its programs may use names for themselves that later releases have a meaning for.
import { Service } from 'wamp-service';

export class Account extends Service {
  authid = 17;
  authrole = ['admin'];
  authextra = 'own';
  proxy = false;
}
