namespace LogBroker.Coordinators;

/// <summary>
/// Encodes the tagged field that marks a classic member in Kafka's member metadata record (key version 5). Layout: varint 1, i32 session
/// timeout, and an array of (protocol name, metadata, tags). A single 0 means that the member is not classic. Pure.
/// </summary>
internal static class ClassicMemberField
{
    public static byte[] Write(GroupMemberMetadata facts)
    {
        var to = new GroupFieldWriter();
        to.UnsignedVarint(1);
        to.Int32(facts.SessionTimeoutMs);
        to.Count(facts.ClassicProtocols.Length);
        foreach (ClassicProtocol protocol in facts.ClassicProtocols)
        {
            to.String(protocol.Name);
            to.Bytes(protocol.Metadata);
            to.NoTags();
        }

        to.NoTags();
        return to.ToArray();
    }

    /// <summary>False for a member of another protocol, and for malformed bytes.</summary>
    public static bool TryRead(ReadOnlySpan<byte> field, out ClassicProtocol[] protocols)
    {
        protocols = [];
        var reader = new GroupFieldReader(field);
        if (reader.UnsignedVarint() != 1)
        {
            return false;
        }

        _ = reader.Int32();
        var read = new List<ClassicProtocol>();
        for (int left = reader.Count(); left > 0 && !reader.IsMalformed; left--)
        {
            read.Add(new ClassicProtocol(reader.String() ?? "", reader.Bytes()));
            reader.SkipTags();
        }

        reader.SkipTags();
        protocols = reader.IsComplete ? [.. read] : [];
        return reader.IsComplete;
    }
}

/// <summary>An assignment protocol that a member supports, with its metadata, which is opaque except for type "consumer".</summary>
public readonly record struct ClassicProtocol(string Name, byte[] Metadata);
