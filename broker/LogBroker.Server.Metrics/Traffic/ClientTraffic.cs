using System.Collections.Concurrent;
using System.Net;
using System.Runtime.InteropServices;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Queues;
using LogBroker.Replication;
using LogBroker.Storage;

namespace LogBroker.Server.Metrics;

/// <summary>
/// The traffic of one user and client id on one connection, by topic. Listeners report each batch that they acknowledge or send.
/// Thread-safe; only the first batch of a topic allocates.
/// </summary>
public sealed class ClientTraffic(NodeTraffic node, string protocol, EndPoint? address, string user, string clientId)
{
    /// <summary>A topic without traffic for this long is forgotten.</summary>
    internal const int IdleMsMax = 300_000;

    private const int ShownCharsMax = 256;
    private const int RecordBytesMin = 7;

    private readonly long _startedMs = NowMs(node.Time);
    private readonly ConcurrentDictionary<string, TopicTraffic> _topics = new(concurrencyLevel: 1, capacity: 1, StringComparer.Ordinal);
    private volatile bool _isClosed;

    public TimeProvider Time => node.Time;

    public string User => user;

    internal string ClientId => clientId;

    /// <summary>The name of the client's library, or "".</summary>
    public string Software { get; private set; } = "";

    internal string SoftwareVersion { get; private set; } = "";

    internal bool IsClosed { get => _isClosed; set => _isClosed = value; }

    internal int TopicCount => _topics.Count;

    /// <summary>The monotonic time of the traffic counters.</summary>
    internal static long NowMs(TimeProvider time) => (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Counts the records of batches by their headers, which need not be valid.</summary>
    public static long RecordsIn(ReadOnlySpan<byte> batches)
    {
        long records = 0;
        while (batches.Length >= BatchHeader.Bytes)
        {
            var batch = new RecordBatch(batches);
            records += batch.RecordsCount;
            batches = batches[Math.Clamp(batch.TotalBytes, BatchHeader.Bytes, batches.Length)..];
        }

        return records;
    }

    /// <summary>Limits a name that the client chose.</summary>
    internal static string Shortened(string text) => text.Length <= ShownCharsMax ? text : text[..ShownCharsMax] + "…";

    public void SetSoftware(string name, string version)
    {
        Software = Shortened(name);
        SoftwareVersion = Shortened(version);
    }

    /// <summary>Takes the software from the first product of a user-agent header, such as <c>grpc-go/1.64.0</c>.</summary>
    public void SetUserAgent(string header)
    {
        string[] product = header.Split(' ', 2)[0].Split('/', 2);
        SetSoftware(product[0], product.Length > 1 ? product[1] : "");
    }

    /// <summary>Counts an acknowledged batch, with the timestamp at which it was submitted.</summary>
    public void OnProduced(string topic, long records, long bytes, long submittedAt) =>
        Of(topic)?.OnProduced(records, bytes, Time.GetElapsedTime(submittedAt));

    public void OnFetched(string topic, Offset from, in FetchedItem item)
    {
        if (item.Slice.Length > 0)
        {
            Of(topic)?.OnFetched(RecordsIn(item.Slice, from), item.Slice.Length);
        }
    }

    public void OnFetched(FetchCommand command, FetchedSlices response)
    {
        for (int i = 0; i < response.Items.Length; i++)
        {
            if (response.Items[i].Slice.Length > 0)
            {
                OnFetched(command.Items[i].Partition.Topic, command.Items[i].Offset, response.Items[i]);
            }
        }
    }

    public void OnDelivered(params ReadOnlySpan<QueueDelivery> deliveries)
    {
        foreach (QueueDelivery delivery in deliveries)
        {
            if (delivery.Ranges.Length > 0)
            {
                Of(delivery.Partition.Topic)?.OnFetched(delivery.Ranges.Sum(static r => r.Last - r.First + 1), delivery.Batches.Length);
            }
        }
    }

    /// <summary>Adds the traffic since the last call to the sums of the topics, and forgets idle topics.</summary>
    internal void AddChanges(Dictionary<string, TrafficChange> sums, long nowMs)
    {
        foreach ((string topic, TopicTraffic traffic) in _topics)
        {
            TrafficChange change = traffic.TakeChange(nowMs);
            if (change != default)
            {
                ref TrafficChange sum = ref CollectionsMarshal.GetValueRefOrAddDefault(sums, topic, out _);
                sum = sum.Plus(change);
            }
            else if (nowMs - traffic.ActiveMs > IdleMsMax)
            {
                _topics.TryRemove(topic, out _);
            }
        }
    }

    /// <summary>Hands the traffic that no sample has counted yet to another client.</summary>
    internal void MoveChangesTo(ClientTraffic other, long nowMs)
    {
        foreach ((string topic, TopicTraffic traffic) in _topics)
        {
            TrafficChange change = traffic.TakeChange(nowMs);
            if (change != default)
            {
                other.Of(topic)?.Add(change);
            }
        }
    }

    /// <summary>Describes the connection with the rates of some of its topics.</summary>
    public ConnectionInfo Describe(Func<string, bool> isShown)
    {
        long nowMs = NowMs(Time);
        return new ConnectionInfo
        {
            Protocol = protocol,
            ClientId = clientId,
            Software = Software,
            SoftwareVersion = SoftwareVersion,
            User = user,
            Address = address?.ToString() ?? "",
            AgeMs = nowMs - _startedMs,
            Closed = IsClosed,
            Topics = { _topics.Where(topic => isShown(topic.Key)).Select(topic => topic.Value.RatesAt(topic.Key, nowMs)) },
        };
    }

    /// <summary>Offsets stand for records, unless there are too many for the size: compaction or a restore has left gaps then.</summary>
    private static long RecordsIn(LogSlice slice, Offset from)
    {
        long offsets = slice.NextOffset - Offset.Max(from, slice.BaseOffset);
        if (offsets <= slice.Length / RecordBytesMin)
        {
            return offsets;
        }

        try
        {
            using SliceMemory batches = slice.Open();
            return Math.Min(offsets, RecordsIn(batches.Bytes.Span));
        }
        catch (IOException)
        {
            return 0; // sending it fails too
        }
    }

    /// <summary>Returns a topic's counter. When the node has too many, it is one that all clients share, or in the end none.</summary>
    private TopicTraffic? Of(string topic)
    {
        if (_topics.TryGetValue(topic, out TopicTraffic? known))
        {
            return known;
        }

        if (node.TryAddCounter(this))
        {
            return _topics.GetOrAdd(topic, new TopicTraffic(NowMs(Time)));
        }

        return this == node.Others ? null : node.Others.Of(topic);
    }
}
