using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Static members that are killed, restarted, or started twice with the same instance id.</summary>
public sealed class GroupInstanceTests
{
    private static GroupTopic Orders => GroupScript.Topic("orders", 4);

    /// <summary>
    /// Regression: the member was refused until its dead predecessor's session ended, so its partitions were idle for 45 s.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void AKilledStaticMemberGetsItsPartitionsBackAtOnce(bool isFailedOver)
    {
        var script = new GroupScript(Orders);
        script.Join("a1", j => j with { InstanceId = "a" });
        script.Join("b1", j => j with { InstanceId = "b" });
        script.Settle();
        (int epoch, string held) = (script.Machine.Epoch, script.HeldBy("a1"));
        script.Break("a1");
        if (isFailedOver)
        {
            script.Failover();
        }

        Assert.Null(script.Join("a2", j => j with { InstanceId = "a" }));
        Assert.Equal(held, GroupScript.Show(script.LastAssigned["a2"].Topics));
        Assert.Equal(["a2", "b1"], script.Machine.MemberIds);
        Assert.Equal((epoch, epoch), (script.Machine.Epoch, script.LastAssigned["a2"].Epoch)); // no other member is affected
    }

    [Fact]
    public void TheNewerOfTwoMembersWithOneInstanceIdWinsAndTheOlderStaysFenced()
    {
        var script = new GroupScript(Orders);
        script.Join("a1", j => j with { InstanceId = "a" });
        script.Settle();
        Assert.Null(script.Join("a2", j => j with { InstanceId = "a" }));
        MemberMessage.Fenced fenced = Assert.Single(script.Sent.OfType<MemberMessage.Fenced>());
        Assert.Equal(("a1", ErrorCode.UnreleasedInstanceId), (fenced.MemberId, fenced.Error.Code));
        Assert.Contains(
            "with \"a2\", which was started later with the same instance_id \"a\"", fenced.Error.Message, StringComparison.Ordinal);

        // The older member missed the fencing: its stream had broken, or its machine slept for longer than its session.
        MemberMessage.Assigned assignment = script.LastAssigned["a1"];
        Assert.Equal(
            ErrorCode.UnreleasedInstanceId,
            script.Join("a1", j => j with { InstanceId = "a", MemberEpoch = assignment.Epoch, Held = assignment.Partitions })!.Code);
        Assert.Equal(ErrorCode.UnreleasedInstanceId, script.Join("a1", j => j with { InstanceId = "a", WasMember = true })!.Code);
        script.Failover();
        Assert.Equal(ErrorCode.UnreleasedInstanceId, script.Join("a1", j => j with { InstanceId = "a", WasMember = true })!.Code);
        Assert.Equal(["a2"], script.Machine.MemberIds);

        // Once the newer member is gone, the instance id is free again.
        script.Pass(45_000);
        Assert.Null(script.Join("a1", j => j with { InstanceId = "a", WasMember = true }));
    }

    [Fact]
    public void AFencedMemberCannotCommit()
    {
        var script = new GroupScript(Orders);
        script.Join("a1", j => j with { InstanceId = "a" });
        script.Settle();
        int epoch = script.LastAssigned["a1"].Epoch;
        Assert.Null(script.Machine.ValidateCommit("a1", epoch));
        script.Join("a2", j => j with { InstanceId = "a" });
        Assert.Equal(ErrorCode.UnknownMember, script.Machine.ValidateCommit("a1", epoch)!.Code);
        Assert.Equal(ErrorCode.UnknownMember, script.Leave("a1")!.Code);
        Assert.Equal("orders/0,1,2,3", script.HeldBy("a2"));
    }

    /// <summary>The replaced member will never release them itself.</summary>
    [Fact]
    public void PartitionsBeingRevokedFromAReplacedMemberAreReleased()
    {
        var script = new GroupScript(Orders);
        script.Join("a1", j => j with { InstanceId = "a" });
        script.Settle();
        script.Join("b1");
        script.Break("a1");
        Assert.Equal("", GroupScript.Show(script.LastAssigned["b1"].Topics));
        script.Join("a2", j => j with { InstanceId = "a" });
        Assert.Equal("orders/2,3", GroupScript.Show(script.LastAssigned["b1"].Topics));
        Assert.Equal("orders/0,1", GroupScript.Show(script.LastAssigned["a2"].Topics));
    }

    [Fact]
    public void AMemberKeepsItsInstanceId()
    {
        var script = new GroupScript(Orders);
        script.Join("a", j => j with { InstanceId = "a" });
        Assert.Equal(ErrorCode.InvalidArgument, script.Join("a", j => j with { InstanceId = "other" })!.Code);
    }
}
