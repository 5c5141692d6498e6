using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Storage.Tests;

public sealed class DiskPacerTests
{
    private const int BytesMin = 512 * 1024;

    /// <summary>A cloud volume, an NVMe drive, and a distant volume that is fast only with a long queue.</summary>
    [Theory]
    [InlineData(1, 130)]
    [InlineData(0.1, 2_000)]
    [InlineData(10, 500)]
    public void The_window_keeps_a_disk_busy_with_a_short_queue(double latencyMs, int megabytesPerSecond)
    {
        var window = new PacingWindow(BytesMin);
        window.OnSmallSync(TimeSpan.FromMilliseconds(latencyMs), wasAlone: true);
        _ = Saturate(window, latencyMs, 4 * megabytesPerSecond); // as while a volume has burst credits

        Assert.InRange(Saturate(window, latencyMs, megabytesPerSecond), latencyMs, (2 * latencyMs) + 2.1);
    }

    [Fact]
    public void Neither_cached_nor_occasional_pieces_enlarge_the_window()
    {
        var window = new PacingWindow(BytesMin);
        window.OnSmallSync(TimeSpan.FromMilliseconds(1), wasAlone: true);
        window.OnPiece(BytesMin / 2, TimeSpan.FromMilliseconds(0.01), scale: 1, wasLimited: true);
        window.OnPiece(BytesMin / 4, TimeSpan.FromMilliseconds(1), scale: 1, wasLimited: false);
        Assert.Equal(BytesMin, window.Bytes);
    }

    [Fact]
    public void Pieces_are_short_only_while_there_are_small_commits()
    {
        var time = new FakeTimeProvider();
        var pacer = new DiskPacer(time, BytesMin);
        pacer.OnSmallCommit(time.GetTimestamp());
        Assert.Equal(BytesMin / 2, pacer.PieceBytes);
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.True(pacer.PieceBytes > BytesMin);
    }

    [Fact]
    public void A_piece_waits_for_a_full_window_but_not_forever()
    {
        var pacer = new DiskPacer(new FakeTimeProvider(), BytesMin);
        using DiskPermit first = pacer.Acquire(pacer.PieceBytes);
        using DiskPermit second = pacer.Acquire(pacer.PieceBytes);
        using DiskPermit third = pacer.Acquire(1);
        Assert.Equal((false, false, true), (first.WasLimited, second.WasLimited, third.WasLimited));
    }

    /// <summary>
    /// Keeps a full window queued at a modelled disk, with concurrent small syncs. Returns the queued work in milliseconds.
    /// </summary>
    private static double Saturate(PacingWindow window, double latencyMs, int megabytesPerSecond)
    {
        double queueMs = 0;
        for (int piece = 0; piece < 500; piece++)
        {
            queueMs = window.Bytes / 1_000.0 / megabytesPerSecond;
            var duration = TimeSpan.FromMilliseconds(Math.Max(latencyMs, queueMs));
            window.OnPiece(window.Bytes / 2, duration, scale: 1, wasLimited: true);
            window.OnSmallSync(duration, wasAlone: false);
        }

        return queueMs;
    }
}
