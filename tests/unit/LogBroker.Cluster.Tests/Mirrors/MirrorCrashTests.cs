using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Cluster.Tests.MirrorTester;
using static LogBroker.TestKit.SourceBatches;

namespace LogBroker.Cluster.Tests;

/// <summary>After a crash at any disk operation a mirror topic has all that was acknowledged, and the copy continues at its end.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class MirrorCrashTests
{
    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    [Trait(TestTraits.Category, TestTraits.CrashPoints)]
    public Task TheCopyContinuesWhereverItWasInterrupted(LossMode mode) =>
        CrashScenario.CrashEverywhere(() => new MirrorScenario(), mode, operationsMin: 100, operationsMax: 1_000);

    private sealed class MirrorScenario : CrashScenario
    {
        private const long End = 3 * Far;

        private static readonly (long Offset, byte[] Bytes)[] Batches =
        [
            (Far - 1, At(Far - 1, 2)), (Far + 1, Marker(Far + 1)), (Far + 5, Compacted(Far + 5, Far + 9, Far + 7)),
            (2 * Far, At(2 * Far, 1)),
        ];

        private long _acknowledged;

        public override async Task RecoverAndCheck(LossMode mode, int seed)
        {
            await Node.Crash(mode, seed);
            if (Node.Broker.Topics.Find("m") is null)
            {
                await Node.Create("m", 1, Key);
            }

            Assert.InRange(Node.Partition("m").HighWatermark.Value, _acknowledged, End);
            await CopyUpTo(End + 1);
            Assert.Equal([Far, Far + 7, 2 * Far], await Node.Offsets());
            await Node.DisposeAsync();
            Assert.DoesNotContain(Node.Findings(), finding => finding.Severity == VerifySeverity.Damage);
        }

        protected override async Task Live()
        {
            await Node.Open();
            await Node.Create("m", 1, Key);
            await CopyUpTo(Far + 10);
            await Node.Restart();
            await CopyUpTo(End);
        }

        private async Task CopyUpTo(long end)
        {
            long from = Node.Partition("m").HighWatermark.Value;
            Assert.Null(Node.Import(from, end, [.. Batches.Where(b => b.Offset >= from && b.Offset < end).SelectMany(b => b.Bytes)]));
            _acknowledged = end;
            Assert.Null((await Node.DeleteRecords("m", Far)).Error);
        }
    }
}
