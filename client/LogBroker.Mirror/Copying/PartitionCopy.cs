using System.Diagnostics;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Comparing;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Topics;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Copying;

/// <summary>
/// Copies one partition until it is disposed or needs the operator. After any failure it starts as a new process would: it reads the
/// target's end, and checks that the source continues from there.
/// </summary>
internal sealed class PartitionCopy : IAsyncDisposable
{
    public const string OtherMirror = "another mirror is writing to the target";

    private const string GapsHint = "--allow-gaps accepts that, or " + MirrorException.RecopyHint;

    private readonly CopyPipeline _pipeline;
    private readonly MirrorClusters _clusters;
    private readonly TopicPartition _partition;
    private readonly TombstoneDeadline? _tombstones;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    public PartitionCopy(CopyPipeline pipeline, TopicPair topic, TopicPartition partition)
    {
        _pipeline = pipeline;
        _clusters = pipeline.Clusters;
        _partition = partition;
        Topic = topic;
        _tombstones = _clusters.Options.AllowsGaps ? null : new TombstoneDeadline(() => Topic, _clusters.Time);
        Progress = new PartitionProgress(partition, _clusters.Time);
        _running = RunAsync(_stop.Token);
    }

    /// <summary>The topic with its latest settings.</summary>
    public TopicPair Topic { get; set; }

    public PartitionProgress Progress { get; }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static bool IsTransient(Exception failure) => failure is SourceException or LogBrokerException
    {
        Reason: not (ErrorCode.CorruptBatch or ErrorCode.UnsupportedVersion or ErrorCode.UnsupportedCompression
            or ErrorCode.RecordTooLarge or ErrorCode.InvalidArgument),
    };

    private async Task RunAsync(CancellationToken ct)
    {
        for (int failures = 0; ;)
        {
            try
            {
                CopyCursor cursor = await StartAsync(ct);
                _pipeline.Add(cursor);
                await cursor.WaitAsync();
            }
            catch (Exception e) when (IsTransient(e))
            {
                failures = Progress.Status.Phase == CopyPhase.Copying ? 1 : Math.Min(failures + 1, 10);
                string? problem = e is LogBrokerException { Reason: ErrorCode.OffsetMismatch } ? OtherMirror : MirrorClusters.Describe(e);
                bool isDenied = e is SourceException { IsRetriable: false }
                    or LogBrokerException { Reason: ErrorCode.NotAuthorized or ErrorCode.Unauthenticated };
                Progress.Update(s => s with { Phase = CopyPhase.Waiting, Problem = problem, IsDenied = isDenied });
                await Task.Delay(_clusters.Options.SyncInterval * failures / 10, _clusters.Time, ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                string cause = (e as MirrorException)?.MessageWithHint ?? MirrorClusters.Describe(e) ?? e.ToString();
                string problem = $"{_partition} stopped at offset {Progress.Status.End}: {cause}";
                _clusters.Options.Notify("error: " + problem);
                Progress.Update(s => s with { Phase = CopyPhase.Stopped, Problem = problem });
                return;
            }
        }
    }

    private async Task<CopyCursor> StartAsync(CancellationToken ct)
    {
        await _pipeline.StartSlots.WaitAsync(ct);
        try
        {
            // The leader epoch is read before the logs are compared, so that a later election fences the cursor.
            SourceLeader leader = await _clusters.FindLeaderAsync(_partition, ct);
            TargetLog target = await TargetLog.ReadAsync(_clusters.Target, _partition, ct);
            Progress.Update(s => s with { End = target.End });
            if (MirrorSourceId.FindMismatch(Topic.SourceId!, leader.ClusterId, leader.TopicId) is { } mismatch)
            {
                throw new MirrorException(ExitCode.Conflict, mismatch, MirrorException.RecopyHint);
            }

            long sourceStart = await FindSourceStartAsync(leader, target, ct);
            long comparedAt = Stopwatch.GetTimestamp();
            CheckStart(target, sourceStart);
            await DivergenceCheck.RunAsync(_clusters, _partition, target, Topic.IsCompacted, ct);
            await CheckTombstonesAsync(target, ct);
            target = await FollowStartAsync(target, sourceStart, ct);
            if (Progress.Status.Problem == OtherMirror)
            {
                Progress.OnStored(target.End); // its progress counts, because it may always be first
            }

            return new CopyCursor(_pipeline, leader, Topic.SourceId!, target, Math.Max(target.End, sourceStart))
            {
                ComparedAt = comparedAt,
                Progress = Progress,
                Tombstones = _tombstones,
                Cancellation = ct,
            };
        }
        finally
        {
            _pipeline.StartSlots.Release();
        }
    }

    /// <summary>A source cannot look its start up while its archive is out, but a fetch shows that the next record is there.</summary>
    private async Task<long> FindSourceStartAsync(SourceLeader leader, TargetLog target, CancellationToken ct)
    {
        try
        {
            return await _clusters.GetSourceOffsetAsync(_partition, SourceOffsetKind.LogStart, ct);
        }
        catch (SourceException e) when (e.IsRetriable)
        {
            using SourceFetch probe = await _clusters.Source.FetchAsync(leader.Broker, [leader.At(target.End)], new(1, 1, default), ct);
            if (probe.Partitions is [{ Error: KafkaError.None } fetched] && fetched.LogStartOffset <= target.End)
            {
                return Math.Max(0, fetched.LogStartOffset);
            }

            throw;
        }
    }

    private void CheckStart(TargetLog target, long sourceStart)
    {
        if (sourceStart > target.End && !target.IsNew)
        {
            string missed = $"the source deleted offsets {target.End} to {sourceStart - 1} before they were copied";
            _clusters.Options.Notify(_clusters.Options.AllowsGaps
                ? $"warning: {_partition}: {missed}"
                : throw new MirrorException(ExitCode.Conflict, missed, GapsHint));
        }
    }

    /// <summary>A cursor deletes only after its imports, and a full disk refuses those until this deletion has freed space.</summary>
    private async Task<TargetLog> FollowStartAsync(TargetLog target, long sourceStart, CancellationToken ct)
    {
        long start = Math.Min(sourceStart, target.End);
        if (start <= target.Start || target.IsNew)
        {
            return target;
        }

        var before = new Dictionary<int, long> { [_partition.Partition] = start };
        await _clusters.Target.Mirrors.DeleteBeforeAsync(_partition.Topic, Topic.SourceId!, before, ct);
        return target with { Start = start };
    }

    private async Task CheckTombstonesAsync(TargetLog target, CancellationToken ct)
    {
        if (target.LastBatch is null)
        {
            _tombstones?.Renew();
        }
        else if (_tombstones is { NeedsCheck: true })
        {
            var comparison = new PartitionComparison(_clusters, _partition, isCompacted: true);
            if (await comparison.RunAsync(target.Start, target.End, ct) is { } difference)
            {
                throw new MirrorException(
                    ExitCode.Conflict, $"a tombstone expired in the source before it was copied: {difference}", GapsHint);
            }

            _tombstones.Renew();
        }
    }
}
