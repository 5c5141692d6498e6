using LogBroker.Bench.Interfaces;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Tests;

public sealed class InterfacesTests
{
    private static readonly Query Plain = QueryOf("read", sibling: null);
    private static readonly Query Filtered = QueryOf("filter", sibling: "read");

    [Fact]
    public async Task An_operation_that_does_not_do_its_work_has_no_time()
    {
        long total = 7;
        var change = new Change("write", 2, () => Task.FromResult(total))
        {
            [Interface.Sdk] = () => Task.FromResult(total += 2),
            [Interface.Http] = () => Task.FromResult(total += 1),
        };
        var query = new Query("read", 2) { [Interface.Sdk] = () => Task.FromResult(3L) };

        await change.TimeAsync(Interface.Sdk);
        Assert.Equal("counted 1 instead of 2", (await Assert.ThrowsAsync<BenchException>(() => change.TimeAsync(Interface.Http))).Message);
        Assert.Equal("counted 3 instead of 2", (await Assert.ThrowsAsync<BenchException>(() => query.TimeAsync(Interface.Sdk))).Message);
    }

    [Fact]
    public void A_time_has_its_factors_and_the_start_of_the_cli_is_not_compared_with_other_interfaces()
    {
        var table = new InterfaceTable(cliStart: TimeSpan.FromMilliseconds(100));
        table.Add(Plain, Interface.Sdk, TimeSpan.FromMilliseconds(10));
        table.Add(Plain, Interface.Http, TimeSpan.FromMilliseconds(25));
        table.Add(Plain, Interface.Cli, TimeSpan.FromMilliseconds(150));
        table.Add(Filtered, Interface.Sdk, TimeSpan.FromMilliseconds(40));
        table.Add(Filtered, Interface.Cli, TimeSpan.FromMilliseconds(300));

        string text = table.Format([Plain, Filtered]);

        Assert.Contains("| read |  | 10 | 25 ×2.5 | 150 |", text);
        Assert.Contains("| filter | read | 40 (×4.0) | failed | 300 ×5.0 (×2.0) |", text);
    }

    [Fact]
    public void Chosen_rows_bring_their_siblings()
    {
        Operation[] all = [Plain, Filtered, QueryOf("write", sibling: null)];

        Assert.Equal([Plain, Filtered], InterfacesCommand.Choose(all, ["filt"]));
        Assert.Equal(all, InterfacesCommand.Choose(all, []));
        Assert.Contains("read; filter; write", Assert.Throws<UsageException>(() => InterfacesCommand.Choose(all, ["copy"])).Message);
    }

    private static Query QueryOf(string name, string? sibling) => new(name, 1)
    {
        Sibling = sibling,
        [Interface.Sdk] = () => Task.FromResult(1L),
        [Interface.Http] = () => Task.FromResult(1L),
        [Interface.Cli] = () => Task.FromResult(1L),
    };
}
