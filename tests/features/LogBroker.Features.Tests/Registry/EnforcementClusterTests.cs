using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Registry;

/// <summary>Enforcement on leaders whose metadata is behind the controller's.</summary>
[Guarantee("An error means not written")]
public sealed class EnforcementClusterTests() : EnforcementScenario(nodes: 3)
{
    [HeavyFact]
    public async Task G25_A_schema_that_was_just_registered_is_accepted_by_every_leader()
    {
        await Site.RunAsync($"topic create t -p 3 -c {ValueIds} -c {Content} -c confluent.value.subject.name.strategy=RecordNameStrategy");
        for (int i = 0; i < 15; i++)
        {
            (_, byte[] record) = await RegisterAsync($"shop.Order{i}", Definition(SchemaFormat.Avro, $"Order{i}"));
            string?[] refusals = await Task.WhenAll(
                Enumerable.Range(0, 3).Select(partition => RefusalOfAsync(new ProducerRecord(record) { Partition = partition })));
            Assert.All(refusals, Assert.Null);
        }
    }

    /// <summary>The leader's disk is paused, so it cannot apply the registration before the records arrive.</summary>
    [HeavyFact]
    public async Task G25_A_lagging_leader_waits_for_the_schema_and_keeps_the_order()
    {
        await Site.RunAsync($"topic create t -p 3 -c {ValueIds}");
        await Site.RunAsync("cluster health --wait-healthy");
        (_, byte[] known) = await RegisterAsync("t-value", Definition(SchemaFormat.Avro));
        await Site.Client.Schemas.SetCompatibilityAsync("t-value", SchemaCompatibility.None);
        await Site.Server.SettleAsync();
        int controller = Site.Server.Nodes[0].Broker!.Controller.Value;
        var partition = (await Site.Client.Topics.GetAsync("t")).Partitions.First(p => p.LeaderNodeId != controller);
        Assert.Null(await RefusalOfAsync(new ProducerRecord(Text("first"), known) { Partition = partition.Partition }));

        LogBrokerTestNode leader = Site.Server.Nodes[partition.LeaderNodeId - 1];
        await using var admin = new LogBrokerClient(Site.Server.Nodes[controller - 1].Server);
        List<Task<string?>> sent = [];
        leader.PauseDisk();
        try
        {
            int id = (await admin.Schemas.RegisterAsync("t-value", new SchemaDefinition(SchemaFormat.Avro, "\"null\""))).Version.Id;
            foreach ((string key, byte[] value) in new[] { ("new", Framed(id, [])), ("bad", Text("plain")), ("last", known) })
            {
                sent.Add(RefusalOfAsync(new ProducerRecord(Text(key), value) { Partition = partition.Partition }));
            }

            await admin.Schemas.ListSubjectsAsync();
        }
        finally
        {
            leader.ResumeDisk();
        }

        Assert.Equal([true, false, true], (await Task.WhenAll(sent)).Select(refusal => refusal is null));
        Assert.Equal("first new last", await Site.RunAsync("consume t -f %k"));
    }
}
