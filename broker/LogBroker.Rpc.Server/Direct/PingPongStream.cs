using System.Diagnostics;
using System.Net.Sockets;

namespace LogBroker.Rpc.Server;

/// <summary>
/// A socket stream that avoids thread hops for a client that sends each request right after the previous response. An asynchronous read is
/// completed by two threads: .NET's event thread wakes a pool thread. When requests have followed responses quickly, the thread that has
/// just responded instead sleeps in <c>poll</c> for a moment, and the kernel wakes it directly. One reader and one writer at a time.
/// </summary>
/// <remarks>Only one thread of the process sleeps this way at a time, and only while the thread pool has no work waiting.</remarks>
internal sealed class PingPongStream(Socket socket) : NetworkStream(socket)
{
    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(1);
    private static readonly Lock Polling = new();

    private int _lastWriterThread;
    private long _lastReadAt;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _lastWriterThread = Environment.CurrentManagedThreadId;
        return base.WriteAsync(buffer, cancellationToken);
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        long now = Stopwatch.GetTimestamp();
        bool expectsRequest =
            _lastWriterThread == Environment.CurrentManagedThreadId && Stopwatch.GetElapsedTime(_lastReadAt, now) < PollTime;
        _lastWriterThread = 0;
        _lastReadAt = now;
        if (expectsRequest && Environment.ProcessorCount > 1 && ThreadPool.PendingWorkItemCount == 0 && Polling.TryEnter())
        {
            try
            {
                Socket.Poll(PollTime, SelectMode.SelectRead);
            }
            finally
            {
                Polling.Exit();
            }
        }

        return base.ReadAsync(buffer, cancellationToken);
    }
}
