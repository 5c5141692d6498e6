namespace LogBroker.Coordinators;

/// <summary>FNV-1a over topics in order of name: a changed value triggers a new target assignment. 0 without topics.</summary>
internal sealed class GroupTopicsHash
{
    private const ulong Offset = 0xCBF29CE484222325;
    private const ulong Prime = 0x100000001B3;
    private ulong _value;

    public long Value => (long)_value;

    public void Add(GroupTopic topic)
    {
        if (_value == 0)
        {
            _value = Offset;
        }

        Mix(topic.Name);
        Span<byte> id = stackalloc byte[16];
        topic.Id.Value.TryWriteBytes(id);
        foreach (byte part in id)
        {
            Mix(part);
        }

        Mix((ulong)topic.PartitionCount);
        foreach (IReadOnlyList<string> racks in topic.Racks)
        {
            foreach (string rack in racks)
            {
                Mix(rack);
            }

            Mix(0xFFFF); // terminator; not a valid character
        }
    }

    private void Mix(string text)
    {
        foreach (char c in text)
        {
            Mix(c);
        }

        Mix(0xFFFF);
    }

    private void Mix(ulong part) => _value = (_value ^ part) * Prime;
}
