using LogBroker.Client;
using LogBroker.Mirror.Planning;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Topics, settings, ACLs and quotas follow the source.</summary>
public sealed class MirrorTopicTests : MirrorScenario
{
    private const string NoLimit = "9223372036854775807";

    [HeavyFact]
    public async Task The_plan_changes_nothing_and_names_what_does_not_carry_over()
    {
        Source.Create("orders", 2, "retention.ms=5000", "remote.storage.enable=true", "vendor.tier=on", "max.message.bytes=99000000")
            .Fill(9);
        Source.Create("__consumer_offsets");
        Source.Create("__remote_log_metadata");
        Source.Create("_schemas");
        Source.Groups["billing"] = 1;
        Options = Options with { CopiesAccess = true };
        MirrorPlan plan = await MirrorPlan.MakeAsync(Clusters, Deadline);
        Assert.Equal([("_schemas", 0L), ("orders", 9L)], plan.Topics.Select(t => (t.Topic.Pair.Name, t.Lag)));
        Assert.Equal([("billing", 1)], plan.Groups);
        Assert.All(
            ["remote.storage.enable is not copied", "vendor.tier is not copied", "is 99000000", "falls from 3 to 1", "logbroker user set"],
            part => Assert.Contains(part, string.Join('\n', plan.Notes)));
        Assert.Empty(await Target.Topics.ListAsync().ToArrayAsync());

        Assert.Empty((await CopyAsync()).Errors);
        Assert.Equal("5000", await SettingAsync("retention.ms"));
        Assert.All((await MirrorPlan.MakeAsync(Clusters, Deadline)).Topics, t => Assert.Equal((0, 0L), (t.Topic.Settings.Count, t.Lag)));
    }

    [Theory]
    [InlineData(NoLimit, null, NoLimit, NoLimit)] // the defaults before Kafka 3.6
    [InlineData("5000", null, "5000", "5000")]
    [InlineData("5000", NoLimit, "5000", "5000")]
    [InlineData("5000", "7000", "7000", "5000")]
    public async Task An_old_Kafka_s_limit_on_timestamps_becomes_the_two_newer_keys(
        string difference, string? after, string expectedAfter, string expectedBefore)
    {
        Source.Create();
        SourceSetting old = new("message.timestamp.difference.max.ms", difference, SettingSource.Default);
        Source.Topics["orders"] = Source.Topics["orders"] with
        {
            Settings = after is null ? [old] : [old, new("message.timestamp.after.max.ms", after, SettingSource.Default)],
        };
        Assert.Empty((await CopyAsync()).Errors);
        Assert.Equal(expectedAfter, await SettingAsync("message.timestamp.after.max.ms"));
        Assert.Equal(expectedBefore, await SettingAsync("message.timestamp.before.max.ms"));
    }

    [HeavyTheory]
    [InlineData("900000", null)]
    [InlineData("3600000", "is 1h, but the target refuses producers with a transaction timeout above 15m")]
    [InlineData(null, "needs DescribeConfigs on both clusters")]
    public async Task The_plan_compares_the_longest_transaction_timeouts(string? source, string? expected)
    {
        Source.Create();
        Source.TransactionTimeoutMsMax = source;
        string notes = string.Join('\n', (await MirrorPlan.MakeAsync(Clusters, Deadline)).Notes);
        Assert.Equal(expected is not null, notes.Contains(expected ?? "Transactions:MaxTimeout", StringComparison.Ordinal));
    }

    /// <summary>KAFKA-9981: MirrorMaker stops copying when partitions are added.</summary>
    [HeavyFact]
    public async Task New_topics_partitions_and_settings_are_picked_up_and_a_deletion_is_not()
    {
        FakeLog log = Source.Create("orders", 1, "retention.ms=5000").Fill(10);
        await using RunningMirror mirror = Start();
        await mirror.UntilEndAsync(10);
        Source.Topics["orders"] = Source.Topics["orders"] with
        {
            Logs = [log, new FakeLog().Fill(10)],
            Settings = [new("retention.ms", "777000", SettingSource.Default)],
        };
        Source.Create("payments").Fill(10);
        await mirror.UntilEndAsync(30);
        await AssertVerifiedAsync();
        Assert.Equal("777000", await SettingAsync("retention.ms"));
        Source.Topics.TryRemove("orders", out _);
        await UntilMessageAsync("topic orders: the source no longer lists it");
        Assert.Equal(FakeLog.Filled(0, 10), Consume());
    }

    /// <summary>strimzi-kafka-operator 3375: MirrorMaker creates the topics of a recreated target, but copies no history.</summary>
    [HeavyFact]
    public async Task A_recreated_source_topic_stops_and_is_copied_in_full_once_the_target_s_is_deleted()
    {
        Source.Create().Append("old=1");
        await using RunningMirror mirror = Start();
        await mirror.UntilEndAsync(1);
        Source.Create().Fill(20);
        await UntilMessageAsync("orders/0 stopped at offset 1: the source's topic was deleted and created again");
        await Target.Topics.DeleteAsync("orders");
        await mirror.UntilEndAsync(20);
        await AssertCopiedAsync(FakeLog.Filled(0, 20));
    }

    [HeavyTheory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task A_target_with_other_records_is_not_converted(string policy)
    {
        Source.Create().Fill(10).Compact(0);
        await Target.Topics.CreateAsync("orders", t => (t.Partitions, t.Config["cleanup.policy"]) = (1, policy));
        await ProduceAsync(0);
        Options = Options with { ConvertsExisting = true };
        Assert.Contains("at offset 0, only the target has a record", Assert.Single((await CopyAsync()).Errors).Text);
        Source.Topics["orders"].Logs[0].Start = 1;
        Assert.Contains("the source has none of the target's records", Assert.Single((await CopyAsync()).Errors).Text);
        await ProduceAsync(1);
    }

    [HeavyTheory]
    [InlineData("Group:interns")]
    [InlineData("User:CN=intern,O=Example")]
    public async Task No_ACL_is_copied_while_a_DENY_cannot_be(string principal)
    {
        Source.Create();
        var allow = new SourceAcl(SourceResourceType.Topic, "ord", true, "User:*", "*", SourceOperation.Write, IsDeny: false);
        Source.Acls.AddRange(allow, allow with { Principal = principal, IsDeny = true });
        Source.Quotas.Add(new(
            new Dictionary<string, string?> { ["user"] = null },
            new Dictionary<string, double> { ["producer_byte_rate"] = 1e9, ["controller_mutation_rate"] = 5 }));
        Options = Options with { CopiesAccess = true };
        Assert.Equal("ACLs", Assert.Single((await CopyAsync()).Errors).Subject);
        Assert.Empty(await Target.Access.ListRulesAsync());
        QuotaDescription quota = Assert.Single(await Target.Access.ListQuotasAsync());
        Assert.Equal((new QuotaEntity(QuotaEntity.Default), 1e9), (quota.Entity, quota.Values.Single().Value));

        Source.Acls[1] = allow with { IsDeny = true };
        Assert.Empty((await CopyAsync()).Errors);
        Assert.Equal(2, (await Target.Access.ListRulesAsync()).Count(r => r is { Name: "ord", Pattern: AccessPattern.Prefixed }));
        await PromoteAsync();
        await UntilMessageAsync("an ACL of the target still refuses all producers");
        await Target.Access.DeleteRulesAsync(new AccessRuleFilter { Permission = AccessPermission.Deny });
        Source.Create("payments");
        Options = Options with { IncludesTopic = topic => topic == "payments" };
        await CopyAsync();
        Assert.Equal(AccessPermission.Allow, Assert.Single(await Target.Access.ListRulesAsync()).Permission);
    }

    private async Task<string> SettingAsync(string key) => (await Target.Topics.GetAsync("orders")).Config.Single(c => c.Key == key).Value;
}
