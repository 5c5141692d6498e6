using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The pooled array of a fetch response. It returns to the pool when its last part was read. Thread-safe.</summary>
internal sealed class FetchedBody(byte[] pooled)
{
    private int _users = 1;

    public void AddReference() => Interlocked.Increment(ref _users);

    public void DropReference()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            ArrayPool<byte>.Shared.Return(pooled);
        }
    }
}

/// <summary>One partition of a fetch response, in the memory in which it arrived; its reader disposes of it.</summary>
internal sealed class FetchedPart : IDisposable
{
    private FetchedBody? _body;

    public FetchedPart(FetchedPartitionView view, string topic, FetchedBody body)
    {
        Topic = topic;
        Partition = view.Partition;
        Id = view.Id;
        Error = view.Error;
        LogStartOffset = view.LogStartOffset;
        HighWatermark = view.HighWatermark;
        LeaderEpoch = view.LeaderEpoch;
        if (!view.Batches.IsEmpty)
        {
            Invariant.Require(view.Batches.IsSingleSegment);
            Batches = view.Batches.First;
            _body = body;
            body.AddReference();
        }
    }

    public string Topic { get; }

    public int Partition { get; }

    public int LeaderEpoch { get; }

    /// <summary>The id of the partition in a fetch stream.</summary>
    public long Id { get; }

    /// <summary>The broker that sent it.</summary>
    public string? Server { get; set; }

    public Google.Rpc.Status? Error { get; }

    public long LogStartOffset { get; }

    public long HighWatermark { get; }

    /// <summary>The size of the batches in bytes; still valid after disposal.</summary>
    public int Length => Batches.Length;

    /// <summary>Consecutive record batches; invalid after disposal.</summary>
    public ReadOnlyMemory<byte> Batches { get; }

    /// <summary>Leaves its memory to the garbage collector, so that <see cref="Batches"/> stays valid.</summary>
    public void KeepMemory() => _body = null;

    public void Dispose() => Interlocked.Exchange(ref _body, null)?.DropReference();
}

/// <summary>The fetch calls, with a codec that leaves the batches in the buffer in which they arrived.</summary>
internal static class FetchMethod
{
    public static readonly Method<StreamFetchRequest, List<FetchedPart>> StreamFetch =
        ConsumerMethods.StreamFetch.WithResponses(new PartsMarshaller());

    public static Method<FetchRequest, List<FetchedPart>> Fetch =>
        field ??= ConsumerMethods.Fetch.WithResponses(StreamFetch.ResponseMarshaller);

    public static Method<FilteredFetchRequest, List<FetchedPart>> FilteredFetch =>
        field ??= ConsumerMethods.FilteredFetch.WithResponses(StreamFetch.ResponseMarshaller);

    private sealed class PartsMarshaller : PooledResponseMarshaller<List<FetchedPart>>
    {
        private readonly NameCache _names = new(1024);

        public override List<FetchedPart> DeserializeTaken(byte[] pooled, int start, int length)
        {
            var body = new FetchedBody(pooled);
            var parts = new List<FetchedPart>();
            try
            {
                FetchResponseReader reader = FetchCodec.Read(new ReadOnlySequence<byte>(pooled, start, length));
                while (reader.MoveNext())
                {
                    parts.Add(new FetchedPart(reader.Current, _names.Get(reader.Current.Topic), body));
                }

                if (reader.IsMalformed)
                {
                    foreach (FetchedPart part in parts)
                    {
                        part.Dispose();
                    }

                    throw new RpcException(new Rpc.Status(StatusCode.Internal, "The fetch response is malformed."));
                }

                return parts;
            }
            finally
            {
                body.DropReference();
            }
        }
    }
}
