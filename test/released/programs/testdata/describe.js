const { z } = require('zod');
const { Service } = require(process.env.PACKAGE);

const service = new Service();
service.procedure('com.name', () => 'ann', { returns: process.env.OPTIONAL ? z.string().optional() : z.string() });
const [{ post }] = Object.values(service.describe().paths);
console.log(`allows null: ${JSON.stringify(post.responses[200]).includes('"null"')}, done`);
