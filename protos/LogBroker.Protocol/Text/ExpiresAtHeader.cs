namespace LogBroker.Protocol;

/// <summary>Converts the header after whose time a queue no longer delivers a record (Q27 in docs/internals/queues.md). Pure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ExpiresAtHeader
{
    /// <summary>The key of the header.</summary>
    public const string Key = "expires-at";

    /// <summary>The value that also exempts a record from the time to live of its queue.</summary>
    public const string Never = "never";

    /// <summary>The key as UTF-8.</summary>
    public static ReadOnlySpan<byte> KeyUtf8 => "expires-at"u8;

    /// <summary>True for the value <see cref="Never"/>.</summary>
    public static bool IsNever(ReadOnlySpan<byte> text) => text.SequenceEqual("never"u8);

    /// <summary>Reads a time as <see cref="DeliverAtHeader.TryParse"/> does.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out long expiresMs) => DeliverAtHeader.TryParse(text, out expiresMs);

    /// <summary>The text for a time, rounded up to a millisecond.</summary>
    public static string Format(DateTimeOffset time) => DeliverAtHeader.Format(time);
}
