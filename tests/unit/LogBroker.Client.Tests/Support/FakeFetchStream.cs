using Grpc.Core;
using LogBroker.Protocol.V1;

namespace LogBroker.Client.Tests;

/// <summary>StreamFetch of a fake broker: its long poll, repeated while there is credit, and interrupted by each request.</summary>
internal sealed class FakeFetchStream(FakeBroker broker, ServerCallContext context)
{
    private readonly List<StreamFetchPartition> _partitions = [];
    private StreamFetchOptions? _options;
    private long _credit;

    public async Task RunAsync(IAsyncStreamReader<StreamFetchRequest> requests, IServerStreamWriter<FetchResponse> responses)
    {
        broker.RequireAllowed("Fetch");
        Task<bool> next = requests.MoveNext();
        while (await next)
        {
            _options ??= requests.Current.Options;
            _partitions.RemoveAll(p => requests.Current.Remove.Contains(p.Id));
            _partitions.AddRange(requests.Current.Add);
            _credit += requests.Current.CreditBytes;
            next = requests.MoveNext();
            while (!next.IsCompleted && _credit > 0 && _partitions.Count > 0)
            {
                await broker.AwakeAsync(context);
                var poll = new FetchRequest { MaxWaitMs = _options.MaxWaitMs, AllowFollower = _options.AllowFollower };
                poll.Partitions.Add(_partitions.Select(p => p.From));
                await responses.WriteAsync(Advance(await broker.FetchAsync(poll, context, next)));
            }
        }
    }

    private FetchResponse Advance(FetchResponse response)
    {
        foreach ((StreamFetchPartition streamed, FetchedPartition fetched) in _partitions.ToArray().Zip(response.Partitions))
        {
            fetched.Id = streamed.Id;
            _credit -= fetched.Batches.Length;
            ReadOnlySpan<byte> rest = fetched.Batches.Span;
            while (Protocol.RecordBatch.TryParse(rest, int.MaxValue, out Protocol.RecordBatch batch) == Protocol.BatchFault.None)
            {
                streamed.From.Offset = batch.NextOffset.Value;
                rest = rest[batch.TotalBytes..];
            }

            if (fetched.Error is not null || streamed.From.Offset >= streamed.UntilOffset)
            {
                _partitions.Remove(streamed);
            }
        }

        return response;
    }
}
