using System.Threading.Channels;
using LogBroker.Mirror.Source;

namespace LogBroker.Mirror.Copying;

/// <summary>Fetches all partitions that one broker of the source leads, and passes the responses to their cursors.</summary>
internal sealed class BrokerFetcher(CopyPipeline pipeline, int broker)
{
    private const int SmallResponseBytes = 256 * 1024;

    private readonly Channel<CopyCursor> _added = Channel.CreateUnbounded<CopyCursor>();
    private readonly Dictionary<SourcePartition, CopyCursor> _byPartition = [];
    private readonly List<FetchPosition> _positions = [];
    private readonly HashSet<CopyCursor> _served = [];

    /// <summary>In the order of the next request. A partition that received batches goes last, so that each gets its turn.</summary>
    private readonly List<CopyCursor> _cursors = [];

    /// <summary>Includes a cursor in all fetches until it closes. Thread-safe.</summary>
    public void Add(CopyCursor cursor) => _added.Writer.TryWrite(cursor);

    public async Task RunAsync(CancellationToken ct)
    {
        while (!ct.IsCancellationRequested)
        {
            try
            {
                await (PrepareRequest() ? FetchAsync(ct) : _added.Reader.WaitToReadAsync(ct).AsTask());
            }
            catch (Exception e)
            {
                foreach (var cursor in _cursors)
                {
                    cursor.Fail(e);
                }
            }
        }
    }

    private bool PrepareRequest()
    {
        _cursors.RemoveAll(_served.Contains);
        while (_added.Reader.TryRead(out CopyCursor? added))
        {
            _cursors.Add(added);
        }

        _cursors.AddRange(_served);
        _cursors.RemoveAll(cursor => cursor.IsClosed);
        _served.Clear();
        _positions.Clear();
        _byPartition.Clear();
        foreach (CopyCursor cursor in _cursors)
        {
            _positions.Add(cursor.Position);
            _byPartition[cursor.Position.Partition] = cursor;
        }

        return _cursors.Count > 0;
    }

    private async Task FetchAsync(CancellationToken ct)
    {
        TimeProvider time = pipeline.Clusters.Time;
        long began = time.GetTimestamp();
        SourceFetch fetch = await pipeline.Clusters.Source.FetchAsync(broker, _positions, pipeline.FetchLimits, ct);
        int bytes = fetch.Partitions.Sum(p => p.Batches.Length);
        await pipeline.AdmitAsync(fetch, bytes, Dispatch);

        // Each request lists all partitions, so a mirror that has caught up would otherwise keep a core of both clusters busy.
        TimeSpan pause = TimeSpan.FromMilliseconds(5 + (_cursors.Count / 50)) - time.GetElapsedTime(began);
        if (bytes < SmallResponseBytes && pause > TimeSpan.Zero)
        {
            await Task.Delay(pause, time, ct);
        }
    }

    private void Dispatch(SourceFetch fetch, List<Task> imports)
    {
        foreach (FetchedPartition fetched in fetch.Partitions)
        {
            if (_byPartition.GetValueOrDefault(fetched.Partition) is { IsClosed: false } cursor)
            {
                if (cursor.Accept(fetched, fetch.BrokerRunningSince) is { IsCompleted: false } import)
                {
                    imports.Add(import);
                }

                if (!fetched.Batches.IsEmpty)
                {
                    _served.Add(cursor);
                }
            }
        }
    }
}
