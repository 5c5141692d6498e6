using System.IO.Pipelines;
using System.Net.Sockets;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Pipes that receive and send on their caller's thread, many TLS records with each system call. An idle connection holds no buffer. A
/// flush ends when the socket has all bytes, and a lost connection is an <see cref="IOException"/>. One reader and one writer at a time.
/// </summary>
internal sealed class SocketPipes(NetworkStream stream) : IDuplexPipe
{
    private static readonly StreamPipeReaderOptions ReaderOptions = new(bufferSize: 256 * 1024, useZeroByteReads: true);
    private static readonly StreamPipeWriterOptions WriterOptions = new(minimumBufferSize: 512 * 1024);

    public PipeReader Input { get; } = PipeReader.Create(stream, ReaderOptions);

    public PipeWriter Output { get; } = PipeWriter.Create(stream, WriterOptions);
}
