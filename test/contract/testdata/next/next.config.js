module.exports = { serverExternalPackages: ['autobahn'] };
