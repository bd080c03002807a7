"use strict";
// When an ES module imports CommonJS, Node first scans that file for its exports. This file is quicker to scan than saxes.
exports.SaxesParser = require("saxes").SaxesParser;
