// @confluentinc/schemaregistry.
'use strict';

const { create, createFileRegistry, fromJson } = require('@bufbuild/protobuf');
const wellKnown = require('@bufbuild/protobuf/wkt');
const confluent = require('@confluentinc/schemaregistry');
const schemas = require('./schemas.js');

const { VALUE } = confluent.SerdeType;
const protoFile = json => fromJson(wellKnown.FileDescriptorProtoSchema, { syntax: 'proto3', package: 'shop', ...json });
const protoFields = fields =>
  fields.map(([name, type, typeName], at) => ({ name, type, ...(typeName && { typeName }), number: at + 1, label: 'LABEL_OPTIONAL' }));

// As generated code would have it: a second message of its file, with a built-in import and one that the serializer registers.
function protobufOrder({ round, isBreaking }) {
  const imports = [
    wellKnown.file_google_protobuf_timestamp.proto,
    protoFile({ name: 'shop/money.proto', messageType: [{ name: 'Money', field: protoFields([['cents', 'TYPE_INT64']]) }] }),
  ];
  const field = protoFields([
    ['id', isBreaking ? 'TYPE_STRING' : 'TYPE_INT32'],
    ['city', 'TYPE_STRING'],
    ['placed', 'TYPE_MESSAGE', '.google.protobuf.Timestamp'],
    ['total', 'TYPE_MESSAGE', '.shop.Money'],
    ...schemas.addedFields(round).map(name => [name, 'TYPE_STRING']),
  ]);
  const messageType = [{ name: 'Note' }, { name: 'Order', field }];
  const file = protoFile({ name: 'shop/order.proto', dependency: imports.map(({ name }) => name), messageType });
  return createFileRegistry(file, name => imports.find(other => other.name === name)).getMessage('shop.Order');
}

module.exports = baseURLs => {
  const client = new confluent.SchemaRegistryClient({ baseURLs, retriesMaxWaitMs: 100 });
  const deserializers = {
    avro: new confluent.AvroDeserializer(client, VALUE, {}),
    json: new confluent.JsonDeserializer(client, VALUE, {}),
    protobuf: new confluent.ProtobufDeserializer(client, VALUE, {}),
  };
  return {
    async encode(topic, format, shape, order) {
      if (format === 'protobuf') {
        const serializer = new confluent.ProtobufSerializer(client, VALUE, { autoRegisterSchemas: true });
        const type = protobufOrder(shape);
        serializer.registry.add(type);
        return serializer.serialize(topic, create(type, { ...order, total: { cents: BigInt(250) } }));
      }
      const useSchemaId = await client.register(`${topic}-value`, { schemaType: format.toUpperCase(), schema: schemas[format](shape) });
      const Serializer = format === 'avro' ? confluent.AvroSerializer : confluent.JsonSerializer;
      return new Serializer(client, VALUE, { useSchemaId }).serialize(topic, order);
    },
    decode: (topic, format, bytes) => deserializers[format].deserialize(topic, bytes),
  };
};
