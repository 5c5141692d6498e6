// @kafkajs/confluent-schema-registry. It takes one address. It does not write Protobuf's message indexes, so it has no Protobuf here.
'use strict';

const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
const schemas = require('./schemas.js');

module.exports = ([host]) => {
  // .NET generates JSON Schema of draft 4, which this client's validator accepts only with these options.
  const registry = new SchemaRegistry({ host }, { JSON: { strict: false, validateSchema: false, logger: false } });
  return {
    async encode(topic, format, shape, order) {
      const { id } = await registry.register({ type: format.toUpperCase(), schema: schemas[format](shape) }, { subject: `${topic}-value` });
      return registry.encode(id, order);
    },
    decode: (topic, format, bytes) => registry.decode(bytes),
  };
};
