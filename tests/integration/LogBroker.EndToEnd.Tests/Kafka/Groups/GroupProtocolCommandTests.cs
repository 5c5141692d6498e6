using System.Text.Json;

namespace LogBroker.EndToEnd.Tests;

/// <summary><c>group list</c> and <c>group describe</c> show the protocol that the members use.</summary>
[Collection(GroupListenerDefinition.Name)]
public sealed class GroupProtocolCommandTests(GroupListener listener)
{
    [Fact]
    public async Task A_classic_group_is_shown_with_the_classic_protocol()
    {
        string group = await listener.GroupAsync();
        await using ClassicClient member = await listener.MemberAsync(group);
        await member.JoinAsync();
        await member.SyncAsync((member, [1]));
        Assert.Equal(("stable", "classic"), await ListedAsync(group));
        Assert.Equal(("classic", "classic"), await DescribedAsync(group));
    }

    [Fact]
    public async Task A_consumer_group_is_shown_with_the_consumer_protocol()
    {
        string group = await listener.GroupAsync();
        await using NewClient member = new(await listener.ConnectAsync(), group, await listener.TopicAsync());
        await member.JoinAsync();
        Assert.Equal(("stable", "consumer"), await ListedAsync(group));
        Assert.Equal(("consumer", "consumer"), await DescribedAsync(group));
    }

    private async Task<(string? State, string? Kind)> ListedAsync(string group)
    {
        using JsonDocument list = await RunAsync("group", "list");
        JsonElement listed = list.RootElement.GetProperty("groups").EnumerateArray()
            .Single(g => g.GetProperty("group").GetString() == group);
        return (listed.GetProperty("state").GetString(), listed.GetProperty("kind").GetString());
    }

    private async Task<(string? Kind, string? Protocol)> DescribedAsync(string group)
    {
        using JsonDocument described = await RunAsync("group", "describe", group);
        JsonElement member = Assert.Single(described.RootElement.GetProperty("members").EnumerateArray());
        return (described.RootElement.GetProperty("kind").GetString(), member.GetProperty("protocol").GetString());
    }

    private async Task<JsonDocument> RunAsync(params string[] command)
    {
        var environment = new Dictionary<string, string> { ["LOGBROKER_SERVERS"] = listener.Grpc };
        return JsonDocument.Parse((await CliRun.With([.. command, "-o", "json"], environment: environment)).MustSucceed().Output);
    }
}
