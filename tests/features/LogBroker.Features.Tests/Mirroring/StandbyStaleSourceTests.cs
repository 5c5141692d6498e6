using LogBroker.Mirror.Copying;
using LogBroker.Mirror.Source;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>A source that restarts from a stale data directory reuses offsets for other records, in the same epoch.</summary>
public sealed class StandbyStaleSourceTests : StandbyScenario
{
    internal override bool IsEastInMemory => false;

    [HeavyFact]
    public async Task A_running_mirror_detects_a_source_restarted_from_a_stale_directory_although_no_fetch_failed()
    {
        string data = Path.Combine(East.Server.DirectoryPath!, "node-1");
        string copy = Path.Combine(East.Server.DirectoryPath!, "copy");
        await East.RunAsync("topic create orders -p 1");
        await East.ProduceAsync("orders", "a");
        await RestartAsync(() => CopyDirectory(data, copy));
        await East.ProduceAsync("orders", "lost");
        int epoch = await EpochAsync();

        var gate = new FetchGate(Clusters().Source);
        await using var mirror = new RunningMirror(new(new(gate, West.Client, Options)));
        await mirror.UntilEndAsync(2);
        await gate.CloseAsync();
        await RestartAsync(() =>
        {
            Directory.Delete(data, recursive: true);
            Directory.Move(copy, data);
        });
        await East.ProduceAsync("orders", "other");
        await East.ProduceAsync("orders", "more");
        Assert.Equal(epoch, await EpochAsync());
        gate.Open();

        await mirror.UntilAsync(s => s.Partitions is [{ Phase: CopyPhase.Stopped } or { End: 3 }]);
        Assert.Contains("diverged: at offset 1, the records have different values", mirror.Status.Partitions[0].Problem);
        Assert.Equal("a lost", await West.RunAsync("consume orders"));
    }

    private static void CopyDirectory(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    private async Task<int> EpochAsync() => (await Clusters().FindLeaderAsync(new("orders", 0), Deadline)).Epoch;

    private async Task RestartAsync(Action whileStopped)
    {
        await East.Server.Nodes[0].StopAsync();
        whileStopped();
        await East.Server.Nodes[0].StartAsync();
        await East.Server.SettleAsync();
    }

    /// <summary>Holds back the fetches of a source, as a rate limit or a slow target does.</summary>
    private sealed class FetchGate(ISourceCluster inner) : ISourceCluster
    {
        private readonly SemaphoreSlim _open = new(1);

        public Task CloseAsync() => _open.WaitAsync();

        public void Open() => _open.Release();

        public async Task<SourceFetch> FetchAsync(
            int brokerId, IReadOnlyList<FetchPosition> positions, SourceFetchLimits limits, CancellationToken cancellation)
        {
            await _open.WaitAsync(cancellation);
            try
            {
                return await inner.FetchAsync(brokerId, positions, limits, cancellation);
            }
            finally
            {
                _open.Release();
            }
        }

        public Task<SourceMetadata> GetMetadataAsync(CancellationToken cancellation) => inner.GetMetadataAsync(cancellation);

        public Task<IReadOnlyDictionary<SourcePartition, SourceOffset>> ListOffsetsAsync(
            IReadOnlyCollection<SourcePartition> partitions, SourceOffsetKind kind, CancellationToken cancellation) =>
            inner.ListOffsetsAsync(partitions, kind, cancellation);

        public Task<IReadOnlyList<SourceGroup>> ListGroupsAsync(CancellationToken cancellation) => inner.ListGroupsAsync(cancellation);

        public Task<IReadOnlyList<SourceGroupOffsets>> GetCommittedOffsetsAsync(
            IReadOnlyCollection<string> groups, CancellationToken cancellation) => inner.GetCommittedOffsetsAsync(groups, cancellation);

        public Task<IReadOnlyList<SourceQueue>> GetQueuesAsync(
            Func<string, bool> includes, IEnumerable<string> known, CancellationToken cancellation) =>
            inner.GetQueuesAsync(includes, known, cancellation);

        public Task<IReadOnlyList<byte[]>?> ExportQueueAsync(string queue, SourcePartition partition, CancellationToken cancellation) =>
            inner.ExportQueueAsync(queue, partition, cancellation);

        public Mirror.Source.Registry.ISourceRegistry OpenRegistry() => inner.OpenRegistry();

        public Task<IReadOnlyList<SourceTopicConfig>> GetTopicConfigsAsync(
            IReadOnlyCollection<string> topics, CancellationToken cancellation) => inner.GetTopicConfigsAsync(topics, cancellation);

        public Task<string?> GetBrokerSettingAsync(string name, CancellationToken cancellation) =>
            inner.GetBrokerSettingAsync(name, cancellation);

        public Task<IReadOnlyList<SourceAcl>?> GetAclsAsync(CancellationToken cancellation) => inner.GetAclsAsync(cancellation);

        public Task<IReadOnlyList<SourceQuota>?> GetQuotasAsync(CancellationToken cancellation) => inner.GetQuotasAsync(cancellation);

        public Task<IReadOnlyList<string>?> GetScramUsersAsync(CancellationToken cancellation) => inner.GetScramUsersAsync(cancellation);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
