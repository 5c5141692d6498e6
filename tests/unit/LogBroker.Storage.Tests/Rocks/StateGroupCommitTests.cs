namespace LogBroker.Storage.Tests;

/// <summary>Concurrent writers of the state store share its syncs.</summary>
public sealed class StateGroupCommitTests
{
    private const int Writers = 8;

    [Fact(Timeout = 60_000)]
    public async Task The_writes_that_arrive_during_a_sync_share_the_next_one()
    {
        var store = new HeldStore(secondSyncFailure: null);
        await Task.WhenAll(await store.WriteDuringFirstSync());
        Assert.Equal([1, 1 + Writers], store.WrittenAtSyncs);
    }

    /// <summary>In facebook/rocksdb#3096, only one writer of a group was notified of its failure.</summary>
    [Fact(Timeout = 60_000)]
    public async Task A_failed_sync_fails_all_its_writers_and_is_not_repeated()
    {
        var store = new HeldStore(new DiskFailedException("sync", "state", 5, "input/output error"));
        foreach (Task write in await store.WriteDuringFirstSync())
        {
            await Assert.ThrowsAsync<DiskFailedException>(() => write);
        }

        Assert.Equal(2, store.WrittenAtSyncs.Count);
    }

    [Fact]
    public void Nothing_is_written_or_synced_after_a_failed_write()
    {
        var commit = new StateGroupCommit(() => Assert.Fail("synced"));
        var failure = new DiskFailedException("write", "state", 5, "input/output error");
        Assert.Throws<DiskFailedException>(() => commit.Run(() => throw failure, waitsForSync: false));
        Assert.Throws<DiskFailedException>(() => commit.Run(() => Assert.Fail("written"), waitsForSync: true));
    }

    [Fact]
    public void Only_a_write_that_waits_for_a_sync_causes_one()
    {
        int syncs = 0;
        var commit = new StateGroupCommit(() => syncs++);
        commit.Run(() => { }, waitsForSync: false);
        Assert.Equal(0, syncs);
        commit.Run(() => { }, waitsForSync: true);
        Assert.Equal(1, syncs);
    }

    private sealed class HeldStore
    {
        private readonly StateGroupCommit _commit;
        private readonly Exception? _secondSyncFailure;
        private Task[] _writes = [];
        private int _written;
        private volatile int _durable;

        public HeldStore(Exception? secondSyncFailure)
        {
            _secondSyncFailure = secondSyncFailure;
            _commit = new StateGroupCommit(Sync);
        }

        public List<int> WrittenAtSyncs { get; } = [];

        public async Task<Task[]> WriteDuringFirstSync()
        {
            await StartWrite();
            return _writes;
        }

        private Task StartWrite() =>
            Task.Factory.StartNew(Write, TestContext.Current.CancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        private void Write()
        {
            int number = 0;
            _commit.Run(() => number = ++_written, waitsForSync: true);
            Assert.InRange(number, 1, _durable);
        }

        private void Sync()
        {
            WrittenAtSyncs.Add(_written);
            if (WrittenAtSyncs.Count == 1)
            {
                _writes = [.. Enumerable.Range(0, Writers).Select(_ => StartWrite())];
                SpinWait.SpinUntil(() => _commit.Waiting == Writers);
            }
            else if (WrittenAtSyncs.Count == 2 && _secondSyncFailure is not null)
            {
                throw _secondSyncFailure;
            }

            _durable = WrittenAtSyncs[^1];
        }
    }
}
