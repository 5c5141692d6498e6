using System.Net;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Kafka;

/// <summary>Logs why a topic's schema refused a batch, because many Kafka clients show only the error code. Thread-safe.</summary>
internal sealed partial class InvalidRecordLog(ILogger log, TimeProvider time)
{
    private readonly LogRateLimiter _limiter = new(TimeSpan.FromSeconds(1), time);

    public void OnRefused(TopicPartition partition, BrokerError error, KafkaCall call)
    {
        if (error.Code == ErrorCode.InvalidRecord && _limiter.TryAcquire(out long suppressed))
        {
            string clientId = ShownValue.Of(call.Header.ClientId ?? "");
            Refused(log, partition, clientId, call.Caller.Connection.Host, SchemaMismatch.WithoutContent(error.Message), suppressed);
        }
    }

    [LoggerMessage(1045, LogLevel.Warning,
        "Refused a batch for {Partition} from Kafka client {ClientId} at {Host}: {Reason} ({Suppressed} earlier ones not logged)")]
    private static partial void Refused(
        ILogger logger, TopicPartition partition, string clientId, IPAddress host, string reason, long suppressed);
}
