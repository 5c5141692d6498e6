using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace LogBroker.Cli;

/// <summary>The reader closed our stdout. This is not an error.</summary>
internal sealed class BrokenPipeException() : IOException("the reader closed the output");

/// <summary>The output cannot be written, for example to a full disk. Buffered output is lost.</summary>
internal sealed class OutputFailedException(string why) : IOException("cannot write the output: " + why);

/// <summary>
/// A stdout stream that reports a broken pipe, which System.Console hides. Unlike a FileStream, it shares the file position with other
/// programs that write to the same redirection, as in <c>{ a; b; } &gt; file</c>. Not thread-safe.
/// </summary>
internal sealed partial class StandardStream : Stream
{
    private const int EIntr = 4;
    private const int EAgain = 11;
    private const int EPipe = 32;
    private const int MacEAgain = 35;
    private const short PollOut = 4;
    private const short PollErrorOrHangUp = 8 | 16;

    private readonly int _descriptor;

    private StandardStream(int descriptor) => _descriptor = descriptor;

    /// <summary>The process's stdout.</summary>
    public static Stream OpenOutput() =>
        OperatingSystem.IsWindows() ? Console.OpenStandardOutput() : new StandardStream(1);

    /// <summary>Returns the file that stdin is redirected from, if it is at position 0. Null otherwise, or if the OS cannot tell.</summary>
    public static string? InputFile()
    {
        try
        {
            const string Descriptor = "/proc/self/fd/0";
            bool isAtStart = OperatingSystem.IsLinux() && File.ReadLines("/proc/self/fdinfo/0").FirstOrDefault() is "pos:\t0";
            return isAtStart && File.ResolveLinkTarget(Descriptor, false) is { Exists: true, FullName: var path }
                && !path.StartsWith("/dev/", StringComparison.Ordinal) && File.Exists(path) ? path : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>True when stdout is a pipe whose read end is closed.</summary>
    public static bool IsOutputClosed()
    {
        if (OperatingSystem.IsWindows())
        {
            return false;
        }

        var state = new PollDescriptor { Descriptor = 1 };
        return PollNative(ref state, 1, 0) > 0 && (state.Returned & PollErrorOrHangUp) != 0;
    }

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    [UnsupportedOSPlatform("windows")]
    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    [UnsupportedOSPlatform("windows")]
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            nint written = WriteNative(_descriptor, buffer, (nuint)buffer.Length);
            if (written >= 0)
            {
                buffer = buffer[(int)written..];
                continue;
            }

            int error = Marshal.GetLastPInvokeError();
            switch (error)
            {
                case EIntr:
                    break;
                case EPipe:
                    throw new BrokenPipeException();
                case EAgain or MacEAgain:
                    var wait = new PollDescriptor { Descriptor = _descriptor, Events = PollOut };
                    _ = PollNative(ref wait, 1, 1000);
                    break;
                default:
                    throw new OutputFailedException(Marshal.GetPInvokeErrorMessage(error));
            }
        }
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    [UnsupportedOSPlatform("windows")]
    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint WriteNative(int descriptor, ReadOnlySpan<byte> bytes, nuint count);

    [UnsupportedOSPlatform("windows")]
    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static partial int PollNative(ref PollDescriptor descriptors, nuint count, int timeoutMs);

    private struct PollDescriptor
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }
}
