namespace LogBroker.Export;

/// <summary>The parts of a record that are exported as bytes, neither decoded nor taken for text.</summary>
[Flags]
internal enum RawParts
{
    None = 0,
    Key = 1,
    Value = 2,
}

/// <summary>The options of <c>topic export</c>.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="FileBytes">A file is closed when its records have this size before compression.</param>
/// <param name="FileAge">With <paramref name="Follows"/>, a file is also closed this long after its first record was read.</param>
/// <param name="Follows">True to go on after the topic's end.</param>
/// <param name="AllowsGaps">True to go on after records that were deleted before their export.</param>
/// <param name="Group">The group whose committed offsets show the ends of the files, or null.</param>
/// <param name="Raw">The parts that stay bytes.</param>
internal sealed record ExportOptions(
    string Topic, long FileBytes, TimeSpan FileAge, bool Follows, bool AllowsGaps, string? Group, RawParts Raw);

/// <summary>A topic, with the id that tells it from an earlier one of its name.</summary>
internal sealed record ExportedTopic(string Name, string Id);
