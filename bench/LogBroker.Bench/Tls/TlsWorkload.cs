using System.Security.Cryptography.X509Certificates;
using LogBroker.Bench.Features;
using LogBroker.Bench.Load;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Tls;

/// <summary>Writing or reading at full speed through a listener with TLS and no authentication. Both brokers get an ECDSA key.</summary>
internal sealed class TlsWorkload : IFeatureWorkload
{
    private string _authorityFile = "";
    private string _grpc = "";
    private string _kafka = "";

    public bool IsInKafka => true;

    public async Task StartAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        var authority = new TestAuthority();
        using X509Certificate2 certificate = authority.Issue("broker", ["127.0.0.1"]);
        string certificates = authority.Write(run.PathOf("certificates"), certificate);
        _authorityFile = Path.Combine(certificates, "ca.crt");
        int[] ports = FreePorts.Take(2);
        _grpc = FeatureRun.Loopback(ports[0]);
        _kafka = FeatureRun.Loopback(ports[1]);
        if (run.IsKafka)
        {
            await StartKafkaAsync(run, certificates, cancellationToken);
        }
        else
        {
            string[] flags =
            [
                "--tls-dir", certificates, "--auth:methods", "none", "--listener-security", "default:PLAINTEXT",
                "--grpc-listeners", $"SSL://{_grpc}", "--kafka-listeners", $"SSL://{_kafka}",
            ];
            await run.StartLogBrokerAsync(flags, [], cancellationToken);
        }

        run.Configuration += ", TLS without authentication";
    }

    public async Task<ClientResult?> PrepareAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        await run.Broker.CreateTopicAsync(run.Topic, run.Scenario, cancellationToken);
        if (!run.Scenario.IsPreloaded)
        {
            return null;
        }

        if (!run.IsJava)
        {
            return await SdkAsync(run, LoadPhase.Prepare, cancellationToken);
        }

        await run.Broker.CreateTopicAsync(run.WarmupTopic, run.Scenario, cancellationToken);
        await JavaAsync(run, "fillwarmup", cancellationToken);
        return await JavaAsync(run, "fill", cancellationToken);
    }

    public async Task<ClientResult> RunAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        ClientResult result = run.IsJava
            ? await JavaAsync(run, run.Scenario.IsPreloaded ? "read" : "write", cancellationToken)
            : await SdkAsync(run, LoadPhase.Run, cancellationToken);
        return result with { RecordsFound = result.Consumed?.Records };
    }

    private async Task StartKafkaAsync(FeatureRun run, string certificates, CancellationToken cancellationToken)
    {
        // Kafka takes the key and the certificate from one file.
        string keystore = Path.Combine(certificates, "tls.key");
        string certificate = await File.ReadAllTextAsync(Path.Combine(certificates, "tls.crt"), cancellationToken);
        await File.AppendAllTextAsync(keystore, certificate, cancellationToken);
        await run.StartKafkaAsync(
            members =>
            {
                string listeners = $"PLAINTEXT://{FeatureRun.Loopback(members.Ports[0])},SSL://{_kafka},"
                    + $"CONTROLLER://{FeatureRun.Loopback(members.ControllerPorts[0])}";
                return
                [
                    $"listeners={listeners}", $"advertised.listeners={listeners}",
                    "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL",
                    "ssl.keystore.type=PEM", $"ssl.keystore.location={keystore}",
                ];
            },
            cancellationToken);
    }

    private Task<ClientResult> SdkAsync(FeatureRun run, LoadPhase phase, CancellationToken cancellationToken) =>
        run.SdkAsync(phase, cancellationToken, tls: (_grpc, _authorityFile));

    private Task<ClientResult> JavaAsync(FeatureRun run, string mode, CancellationToken cancellationToken) => run.JavaAsync(
        mode,
        [$"servers={_kafka}", $"authority={_authorityFile}", FormattableString.Invariant($"bytesMax={run.Scenario.BytesWrittenMax}")],
        cancellationToken);
}
