// The schema of a round has one more optional field than that of the round before. A breaking one makes the id a string.
'use strict';

const addedFields = round => Array.from({ length: round - 1 }, (_, at) => `added${at}`);

const avro = ({ round, isBreaking }) => JSON.stringify({
  type: 'record',
  name: 'Order',
  namespace: 'shop',
  fields: [
    { name: 'id', type: isBreaking ? 'string' : 'int' },
    { name: 'city', type: 'string' },
    ...addedFields(round).map(name => ({ name, type: ['null', 'string'], default: null })),
  ],
});

const json = ({ round, isBreaking }) => JSON.stringify({
  type: 'object',
  additionalProperties: false,
  required: ['id'],
  properties: {
    id: { type: isBreaking ? 'string' : 'integer' },
    ...Object.fromEntries(['city', ...addedFields(round)].map(name => [name, { type: 'string' }])),
  },
});

module.exports = { addedFields, avro, json };
