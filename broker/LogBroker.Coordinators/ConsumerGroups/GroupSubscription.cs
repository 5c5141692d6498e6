using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Topic names and an optional regular expression. Members with the same subscription share one instance, so many operations scale with
/// distinct subscriptions instead of members. Owned by one group.
/// </summary>
internal sealed class GroupSubscription
{
    private readonly IReadOnlyList<string> _names;
    private readonly Regex? _regex;
    private GroupTopics? _resolvedIn;

    public GroupSubscription(IReadOnlyList<string> names, string pattern, Regex? regex)
    {
        _names = names;
        _regex = regex;
        Pattern = pattern;
        Key = KeyOf(names, pattern);
    }

    /// <summary>Equal for identical subscriptions.</summary>
    public string Key { get; }

    /// <summary>The regular expression, or "".</summary>
    public string Pattern { get; }

    public int MembersCount { get; set; }

    /// <summary>The topics as of the last <see cref="Resolve"/>, in order of name.</summary>
    public IReadOnlyList<GroupTopic> Topics { get; private set; } = [];

    public static string KeyOf(IReadOnlyList<string> names, string pattern) => string.Join('\n', names) + '\0' + pattern;

    /// <summary>Compiles an expression that matches whole names without backtracking, so matching always takes linear time.</summary>
    /// <returns>The expression, or <see cref="ErrorCode.InvalidSubscription"/> with what is wrong.</returns>
    public static Result<Regex> Compile(string pattern)
    {
        int bytesCount = System.Text.Encoding.UTF8.GetByteCount(pattern);
        if (bytesCount > GroupLimits.RegexBytesMax)
        {
            return Invalid(pattern, $"is too long: {bytesCount} > {GroupLimits.RegexBytesMax} bytes");
        }

        long parts = GroupRegexSize.PartsOf(pattern);
        if (parts > GroupLimits.RegexPartsMax)
        {
            return Invalid(
                pattern, $"is too large: with the counts in braces written out it has {parts} > {GroupLimits.RegexPartsMax} characters");
        }

        try
        {
            const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;
            _ = new Regex(pattern, Options); // validate it unwrapped: "a)|(b" would parse inside the parentheses below
            return new Regex($@"\A(?:{pattern})\z", Options);
        }
        catch (NotSupportedException e)
        {
            return Invalid(pattern, "is not allowed: " + e.Message);
        }
        catch (ArgumentException e)
        {
            return Invalid(pattern, "does not parse: " + e.Message);
        }
    }

    /// <summary>Resolves the topics, unless already done for this snapshot. Internal topics match only by name.</summary>
    public void Resolve(GroupTopics topics)
    {
        if (ReferenceEquals(_resolvedIn, topics))
        {
            return;
        }

        _resolvedIn = topics;
        IEnumerable<GroupTopic> named = _names.Select(topics.Find).OfType<GroupTopic>();
        Topics = _regex is null
            ? [.. named]
            : [.. named
                .Concat(topics.All.Where(t => !TopicName.IsInternal(t.Name) && _regex.IsMatch(t.Name)))
                .DistinctBy(t => t.Id)
                .OrderBy(t => t.Name, StringComparer.Ordinal)];
    }

    /// <summary>True when the topic is subscribed to, whether it exists or not.</summary>
    public bool Matches(string topic) =>
        _names.Contains(topic, StringComparer.Ordinal)
        || (_regex is not null && !TopicName.IsInternal(topic) && _regex.IsMatch(topic));

    private static BrokerError Invalid(string pattern, string problem) =>
        new(ErrorCode.InvalidSubscription, $"topic_regex {ShownValue.Of(pattern)} {problem}")
        {
            Metadata = new Dictionary<string, string> { ["field"] = "topic_regex", ["value"] = ShownValue.Of(pattern) },
        };
}
