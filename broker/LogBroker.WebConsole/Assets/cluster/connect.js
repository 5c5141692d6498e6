// How to connect to the cluster, and the first step in an empty one.
import { ask } from '../shared/api.js';
import { fill, h, icon } from '../shared/dom.js';
import { onTopic, permitted } from '../shared/permissions.js';
import { failure, section } from '../shared/widgets.js';
import { newTopic } from '../topics/new-topic.js';

/** @typedef {{ grpc: string, usesTls: boolean, kafka: string, kafkaProtocol: string }} Addresses */

/** @type {(label: string, lines: (string | false)[]) => HTMLElement} */
const snippet = (label, lines) => h('div', h('small', label), h('pre', lines.filter(Boolean).join('\n')));

/** @type {(addresses: Addresses, user: string | null) => string} */
const command = ({ grpc, usesTls }, user) => `logbroker -s ${grpc}${usesTls ? ' --tls-ca CA_FILE' : ''}${user ? ' --user USER' : ''}`;

/** @type {(addresses: Addresses, user: string | null) => HTMLElement} */
function grpcCard(addresses, user) {
    const options = addresses.usesTls || user;
    const lineBreak = addresses.grpc.includes(',') ? '\n    ' : '';
    return h('div.card', h('h3', 'gRPC'),
        snippet('Command line', [`${command(addresses, user)} topic list`]),
        snippet('.NET, with the package LogBroker.Client', !options ? [`new LogBrokerClient(${lineBreak}"${addresses.grpc}")`] : [
            'new LogBrokerClient(new LogBrokerClientOptions', '{', `    Servers = "${addresses.grpc}",`,
            addresses.usesTls ? '    Tls = new TlsOptions { AuthorityFile = caFile },' : '    SaslPlaintext = true,',
            Boolean(user) && '    Credentials = Credentials.Password(user, password),', '})',
        ]));
}

/** @param {Addresses} addresses */
function kafkaCard({ kafka, kafkaProtocol }) {
    if (!kafka) {
        return h('div.card', h('h3', 'Kafka clients'),
            h('p', 'This node has no default Kafka listener. Start it with ', h('code', '--kafka HOST:PORT'), ' to open one.'));
    }
    const isPlain = kafkaProtocol === 'PLAINTEXT';
    return h('div.card', h('h3', 'Kafka clients'),
        snippet('Configuration', [`bootstrap.servers=${kafka}`, !isPlain && `security.protocol=${kafkaProtocol}`,
            kafkaProtocol.startsWith('SASL') && 'sasl.mechanism=SCRAM-SHA-512']),
        isPlain ? snippet('kcat', [`kcat -b ${kafka} -L`])
            : h('small', 'Add your credentials and the CA certificate. The names of these settings depend on the client.'));
}

/**
 * Returns the section "Connect", and the first step for a cluster without topics. Both fill in when the addresses have come.
 * @param {string | null} user Null without authentication.
 * @param {AbortSignal} signal
 */
export function connecting(user, signal) {
    const [cards, commands] = [h('div.connect'), h('div')];
    ask('GET addresses', {}, { signal }).then((/** @type {Addresses} */ addresses) => {
        fill(cards, grpcCard(addresses, user), kafkaCard(addresses));
        const program = command(addresses, user);
        fill(commands, snippet('Or on the command line', [
            `${program} topic create orders`, `echo hello | ${program} produce orders`, `${program} consume orders --group billing`,
        ]));
    }, error => fill(cards, failure(error)));
    return {
        section: section('Connect', cards),
        firstStep: h('div.card.first-step',
            h('h2', 'Start with a topic'),
            h('p', 'Create a topic and write a record to it. This page then shows who writes and reads, how fast, and who falls behind.'),
            h('div', permitted(h('button.primary', { onclick: () => newTopic() }, icon('plus'), 'Create the first topic'),
                onTopic('create'))),
            commands),
    };
}
