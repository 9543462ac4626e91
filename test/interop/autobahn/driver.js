// The driver of Autobahn|JS.
'use strict';
require('./websocket.js');
require('../autobahn.js')(require('autobahn'));
