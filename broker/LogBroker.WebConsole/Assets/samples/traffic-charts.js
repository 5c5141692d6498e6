// The charts that the cluster, a node and a topic have in common.
import { units } from './units.js';

/** Both nodes and topics have these. */
export const trafficMeasures =
    ['recordsIn', 'recordsOut', 'bytesIn', 'bytesOut', 'produceBatches', 'produceSeconds', 'produceSecondsMax', 'logBytes'];

export const nodeMeasures = [...trafficMeasures, 'lag', 'diskFreeBytes'];

/** @type {import('./history.js').Chart[]} */
export const trafficCharts = [
    { title: 'Records per second', unit: units.recordRate, lines: [['in', 'In', 'recordsIn'], ['out', 'Out', 'recordsOut']] },
    { title: 'Produce latency', unit: units.seconds, lines: [['mean', 'Mean', 'meanLatency'], ['slowest', 'Slowest', 'maxLatency']] },
    { title: 'Lag of groups', unit: units.records, lines: [['lag', 'Records', 'lag']] },
    { title: 'Bytes per second', unit: units.bytes, lines: [['in', 'In', 'bytesIn'], ['out', 'Out', 'bytesOut']] },
    { title: 'Logs on disk', unit: units.bytes, lines: [['logs', 'All replicas', 'logBytes']] },
    { title: 'Free disk space', unit: units.bytes, lines: [['free', 'Free', 'diskFreeBytes']] },
];
