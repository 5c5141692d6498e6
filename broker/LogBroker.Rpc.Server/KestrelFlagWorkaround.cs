using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Works around lost responses in Kestrel (dotnet/aspnetcore#53736). A window update during the end of a response may flag the stream as
/// queued for writing after it has left the queue. Streams are pooled and the flag stays, so the next call on that stream is never written.
/// Any response that exhausts a window can trigger it. Nothing is queued at the start of a call, so a set flag is stale and is cleared.
/// Does nothing if Kestrel no longer has the flag.
/// </summary>
internal static class KestrelFlagWorkaround
{
    private const string Kestrel = "Microsoft.AspNetCore.Server.Kestrel.Core";
    private const string Protocol = Kestrel + ".Internal.Http.HttpProtocol, " + Kestrel;
    private const string OutputInterface = Kestrel + ".Internal.Http.IHttpOutputProducer, " + Kestrel;
    private const string Output = Kestrel + ".Internal.Http2.Http2OutputProducer, " + Kestrel;

    private static readonly Type? ProtocolType = Type.GetType(Protocol);
    private static readonly Type? OutputType = Type.GetType(Output);
    private static volatile bool _isUnsupported = ProtocolType is null || OutputType is null;

    /// <summary>True when this version of Kestrel has the expected internals.</summary>
    public static bool IsSupported => !_isUnsupported;

    /// <summary>Clears the stale flag at the start of a call. True when the response would have been lost.</summary>
    public static bool ClearStaleFlag(IFeatureCollection stream)
    {
        if (_isUnsupported || !ProtocolType!.IsInstanceOfType(stream))
        {
            return false;
        }

        try
        {
            return ClearStaleFlagCore(stream);
        }
        catch (Exception e) when (e is MissingMemberException or TypeLoadException)
        {
            _isUnsupported = true;
            return false;
        }
    }

    /// <summary>Marks a stream as Kestrel does by mistake, for tests.</summary>
    internal static void SetStaleFlag(IFeatureCollection stream) => IsScheduled(OutputOf(stream)) = true;

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool ClearStaleFlagCore(IFeatureCollection stream)
    {
        object output = OutputOf(stream);
        if (output.GetType() != OutputType)
        {
            return false;
        }

        ref bool isScheduled = ref IsScheduled(output);
        if (!Volatile.Read(ref isScheduled))
        {
            return false;
        }

        Volatile.Write(ref isScheduled, false);
        return true;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Output")]
    [return: UnsafeAccessorType(OutputInterface)]
    private static extern object OutputOf([UnsafeAccessorType(Protocol)] object stream);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_isScheduled")]
    private static extern ref bool IsScheduled([UnsafeAccessorType(Output)] object output);
}
