using System.Text;

namespace LogBroker.Features.Tests;

/// <summary>What <c>cluster apply</c> refuses before it contacts a broker.</summary>
public sealed class ClusterFileFormatTests
{
    [Theory]
    [InlineData("topic:\n  a:", 1, "did you mean topics?")]
    [InlineData("topics:\n  a:\n    partition: 3", 3, "did you mean partitions?")]
    [InlineData("topics:\n  a:\n  b:\n  \"a\":", 4, "Duplicate key a")]
    [InlineData("topics:\n  a:\n    config:\n      retention.ms: 1d\n      retention.ms: 2d", 5, "Duplicate key retention.ms")]
    [InlineData("topics:\n  a:\n    partitions: 0", 3, "\"0\" is not a whole number")]
    [InlineData("topics:\n  a:\n    config:\n      retention.m: 1d", 4, "did you mean retention.ms?")]
    [InlineData("topics:\n  a:\n    config:\n      retention.ms: soon", 4, "\"soon\" is not a duration")]
    [InlineData("topics:\n  a:\n    config:\n      cleanup.policy:", 4, "has no value")]
    [InlineData("topics:\n  a:\n    config:\n      mirror.source: x", 4, "leave it out")]
    [InlineData("topics:\n  a b:", 2, "a b")]
    [InlineData("topics:\n  __consumer_offsets:", 2, "belongs to the broker")]
    [InlineData("topics:\n  - name: a", 2, "KEY: VALUE")]
    [InlineData("topics:\n\ta:", 2, "not tabs")]
    [InlineData("defaults:\n  retention.ms:\u00a01d", 2, "non-breaking space")]
    [InlineData("topics:\n  a: {partitions: [1\n  b: 2", null, "not valid YAML")]
    [InlineData("topics:\n  a:\n---\ntopics:\n  b:", 4, "a second document")]
    [InlineData("defaults:\n  search.index: true", 2, "has no default")]
    [InlineData("queues:\n  q:\n    topics: [a, a]", 3, "twice")]
    [InlineData("queues:\n  q:\n    config:\n      queue.filter: !x y", 4, "in quotes")]
    [InlineData("acls:\n  - principal: User:a\n    allow: reed\n    resource: topic\n    name: t", 3, "\"reed\" is not one of")]
    [InlineData("acls:\n  - principal: a\n    allow: read\n    resource: topic\n    name: t", 2, "User:NAME")]
    [InlineData("acls:\n  - principal: User:a\n    allow: read\n    resource: topic", 2, "and name")]
    [InlineData("acls:\n  - principal: User:a\n    deny: read\n    resource: group\n    name: shop*", 2, "pattern: prefixed")]
    [InlineData("acls:\n  - principal: User:a\n    allow: read\n    resource: topic\n    name: *", 5, "in quotes")]
    [InlineData("acls:\n  - &a {principal: 'User:a', allow: read, resource: cluster}\n  - *a", 2, "has this rule too")]
    [InlineData("quotas:\n  - user: a\n    producer_rate: 1", 3, "is none of")]
    [InlineData("quotas:\n  - user: a\n    producer_byte_rate: fast", 3, "\"fast\" is not a number")]
    [InlineData("quotas:\n  - {user: a, max_connections: 1}\n  - {user: a, max_connections: 2}", 3, "line 2 has a quota")]
    [InlineData("limits:\n  shop.:\n    partition: 3", 3, "is not a limit")]
    [InlineData("limits:\n  shop.:\n    bytes: much", 3, "is not a size")]
    [InlineData("# nothing\n", null, "it is empty")]
    public async Task A_mistake_is_refused_with_its_line(string file, int? line, string message)
    {
        CliRun run = await Apply(Encoding.UTF8.GetBytes(file));
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(message, run.Error, StringComparison.Ordinal);
        Assert.Contains(line is null ? "the input" : $"the input, line {line}:", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_mistakes_are_reported_at_once_also_in_a_file_from_Windows()
    {
        const string Text = "topics:\r\n  a:\r\n    partitions: many\r\n  b:\r\n    replicas: few\r\n";
        CliRun run = await Apply([.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(Text)]);
        Assert.Matches("line 3: partitions: \"many\".*\n.*line 5: replicas: \"few\".*\n.*2 problems; nothing was changed", run.Error);
    }

    [Fact]
    public async Task Deep_nesting_is_refused() =>
        Assert.Contains("levels", (await Apply(Encoding.UTF8.GetBytes(new string('[', 500) + new string(']', 500)))).Error);

    [Theory]
    [InlineData("")]
    [InlineData("shop.*")]
    public async Task An_empty_prefix_prunes_nothing(string prefix) =>
        Assert.Contains("is not a prefix", (await CliRun.With(["cluster", "apply", "-", "--prune", prefix], "topics:")).Error);

    private static Task<CliRun> Apply(byte[] file) => CliRun.With(["cluster", "apply", "-", "--yes"], inputBytes: file);
}
