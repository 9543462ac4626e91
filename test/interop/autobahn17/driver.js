// This program runs the test driver with Autobahn|JS 17, which many applications still use.
'use strict';
require('../autobahn.js')(require('autobahn'));
