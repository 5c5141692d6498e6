using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Tests;

public sealed class WorkloadCatalogueTests
{
    [Fact]
    public void Names_of_scenarios_are_unique_and_begin_with_their_workload()
    {
        Scenario[] all = [.. WorkloadCatalogue.All.SelectMany(w => w.Scenarios.Select(s => (w, s))).Select(p =>
        {
            Assert.Equal(p.w.Id, p.s.Workload);
            Assert.StartsWith(p.w.Id + "-", p.s.Name, StringComparison.Ordinal);
            return p.s;
        })];
        Assert.Equal(all.Length, all.Select(s => s.Name).Distinct().Count());
    }

    [Fact]
    public void Every_scenario_has_a_title_that_no_other_of_its_class_has()
    {
        Scenario[] all = [.. WorkloadCatalogue.All.SelectMany(w => w.Scenarios)];
        Assert.All(all, s => Assert.NotEmpty(s.Title));
        Assert.Distinct(all.Select(s => (s.Title, s.Class, s.Nodes)));
    }

    [Fact]
    public void Scenarios_that_share_a_broker_agree_on_its_settings_and_stop_nodes_last()
    {
        var members = new KafkaMembers([1], [2]);
        Scenario[] sharing = [.. WorkloadCatalogue.All.SelectMany(w => w.Scenarios).Where(s => BrokerSetup.Of(s) is not null)];

        Assert.All(sharing, s => Assert.Equal(RestartKind.None, s.Restart));
        Assert.All(sharing.GroupBy(BrokerSetup.Of), setup => Assert.Equal(setup.OrderBy(s => s.Kind == LoadKind.Failover), setup));
        Assert.All(
            sharing.GroupBy(BrokerSetup.Of),
            setup => Assert.Single(setup.Select(s => (s.BrokerWarmup, KafkaProperties.Broker(members, 0, "d", s))).Distinct()));
    }
}
