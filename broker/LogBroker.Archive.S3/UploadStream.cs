namespace LogBroker.Archive.S3;

/// <summary>The body of an upload, over the caller's memory. Each read extends the deadline. The AWS SDK rewinds it to retry.</summary>
internal sealed class UploadStream(ReadOnlyMemory<byte> content, StallDeadline deadline) : Stream
{
    private readonly Lock _gate = new();
    private bool _isDetached;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => content.Length;

    public override long Position { get; set; }

    /// <summary>Makes further reads fail. HttpClient may still be sending after a failure, when the caller reuses its memory.</summary>
    public void Detach()
    {
        lock (_gate)
        {
            _isDetached = true;
        }
    }

    public override int Read(Span<byte> buffer)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDetached, this);
            deadline.Extend();
            int count = (int)Math.Min(buffer.Length, Length - Position);
            content.Span.Slice((int)Position, count).CopyTo(buffer);
            Position += count;
            return count;
        }
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => new(Read(buffer.Span));

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        Task.FromResult(Read(buffer, offset, count));

    public override long Seek(long offset, SeekOrigin origin) => Position = origin switch
    {
        SeekOrigin.Begin => offset,
        SeekOrigin.Current => Position + offset,
        _ => Length + offset,
    };

    public override void Flush()
    {
    }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
