// This program runs the test driver with the current version of Autobahn|JS.
'use strict';
require('../autobahn.js')(require('autobahn'));
